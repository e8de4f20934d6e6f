#!/bin/sh
# A machine that is known to the vault by an AppRole: its secret id is in a file that only this user can read.
set -eu
export STRONGROOM_ENVIRONMENT=machine STRONGROOM_ADDR=vault.example:8200
exec strongroom run -- npm test
