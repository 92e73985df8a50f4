#!/usr/bin/env bash
# Writes a Markdown file as a comment on the pull request, or updates the earlier comment with its key.
#
#   comment.sh KEY FILE
set -euo pipefail
shopt -s inherit_errexit

# GitHub refuses a comment of more than 65,536 characters.
readonly BYTES_MAX=60000
# GitHub's largest page.
readonly PAGE_SIZE=100
# A pull request can have 2,500 comments.
readonly PAGES_MAX=25

readonly marker="<!-- orlop-plan $1 -->" file=$2
readonly issues=$GITHUB_API_URL/repos/$GITHUB_REPOSITORY/issues

main() {
    local id method=POST address=$issues/$PULL_REQUEST/comments
    id=$(earlier_comment)
    [ -z "$id" ] || method=PATCH address=$issues/comments/$id
    body | jq --raw-input --slurp '{body: .}' |
        request "$address" --request "$method" --header 'Content-Type: application/json' \
            --data-binary @- > /dev/null
}

# The token is not an argument, which other processes could read.
request() {
    curl --silent --show-error --fail --max-time 60 --header 'Accept: application/vnd.github+json' \
        --header @<(printf 'Authorization: Bearer %s\n' "$TOKEN") "$@"
}

earlier_comment() {
    local page comments id count
    for ((page = 1; page <= PAGES_MAX; page++)); do
        comments=$(request "$issues/$PULL_REQUEST/comments?per_page=$PAGE_SIZE&page=$page")
        id=$(jq --arg marker "$marker" --arg author "$AUTHOR" \
            'first(.[] | select(.user.login == $author and (.body | startswith($marker))) | .id)' \
            <<< "$comments")
        count=$(jq length <<< "$comments")
        if [ -n "$id" ] || [ "$count" -lt "$PAGE_SIZE" ]; then
            echo "$id"
            return
        fi
    done
}

# A long file is cut at the end of a line, and its code block is closed.
body() {
    echo "$marker"
    LC_ALL=C awk -v most="$BYTES_MAX" '
        (size += length($0) + 1) > most {
            if (in_code) print "```"
            print "\nThe plan is too long for a comment. The log of the job has all of it."
            exit
        }
        /^```/ { in_code = !in_code }
        { print }' "$file"
}

main
