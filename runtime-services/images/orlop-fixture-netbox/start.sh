#!/bin/sh
# Like the official image, this one migrates the database at each start, and then runs its arguments.
set -e
umask 002
./manage.py migrate --no-input
exec "$@"
