# Builds the images of runtime-services/images on any machine, as archives for `docker load`:
#
#   docker build --build-arg IMAGES="orlop-operator orlop-edge" --output type=local,dest=archives .
#
# `cargo xtask up --context NAME` does that and installs them. docs/guides/install.md has the details.

# Its libc must not be newer than that of the images.
ARG ORLOP_RUST_IMAGE=docker.io/library/rust:1.100-slim-bookworm
# Its micromamba downloads the tools for the backups of MongoDB. Without those, any image will do.
ARG ORLOP_MICROMAMBA_IMAGE=docker.io/mambaorg/micromamba:2

FROM ${ORLOP_MICROMAMBA_IMAGE} AS micromamba

FROM ${ORLOP_RUST_IMAGE} AS build
RUN apt-get update && apt-get install --yes --no-install-recommends rsync
COPY . /context
# Empty means all images of the chart.
ARG IMAGES
ARG ORLOP_DEBIAN_MIRROR
ARG ORLOP_DEBIAN_SECURITY_MIRROR
# cargo compares modification times, and those of a cached COPY can be older than the last build.
# rsync gives a new time to exactly those files whose content has changed.
RUN --mount=type=cache,id=orlop-crates,target=/usr/local/cargo/registry,sharing=locked \
    --mount=type=cache,id=orlop-checkouts,target=/checkouts,sharing=locked \
    --mount=type=bind,from=micromamba,source=/usr/bin,target=/opt/micromamba \
    export PATH="$PATH:/opt/micromamba" && \
    checkout="/checkouts/$(uname -m)" && \
    rsync --recursive --checksum --delete --exclude=/target /context/ "$checkout" && \
    cd "$checkout" && \
    rm -f target/images/*.tar && \
    cargo xtask images $IMAGES && \
    mkdir /archives && \
    mv target/images/images.json target/images/*.tar /archives

FROM scratch
COPY --from=build /archives/ /
