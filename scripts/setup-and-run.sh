#!/bin/sh
# Usage: setup-and-run.sh FLAGS-OF-SETUP -- COMMAND
# npm appends a user's arguments to the end of a script. This passes them to set-up too, which looks for `--help`.
node scripts/setup.mjs "$@" || exit
while [ "$1" != -- ]; do shift; done
shift
# Set-up may have installed another Node.
hash -r
exec "$@"
