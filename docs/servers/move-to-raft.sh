#!/bin/sh
# Copies the data of a stopped OpenBao or Vault from file or Pebble storage to Raft storage, in FOLDER/raft-storage.
# It changes none of the old data. Run it as root or as the server's user. See move-to-raft.md.
set -eu

fail() {
  echo "Error: $*" >&2
  exit 1
}

[ $# = 2 ] || fail "give the folder of the old storage, and the server's cluster_addr, such as https://127.0.0.1:8201"
cd "$1"
cluster_addr=$2
program=$(command -v bao || command -v vault) || fail 'neither bao nor vault is on the PATH'

# `operator migrate` reports a success for an empty source too.
set -- MANIFEST-*
if [ -f core/_keyring ] && [ ! -f "$1" ]; then
  storage=file owner=$(stat -c %u:%g core/_keyring)
elif [ ! -f core/_keyring ] && [ -f "$1" ]; then
  storage=pebbledb owner=$(stat -c %u:%g "$1")
else
  fail "$PWD does not have exactly one file or Pebble storage. Give the path of the server's storage stanza"
fi
[ ! -e raft-storage ] ||
  fail "$PWD/raft-storage exists, and may have newer data. It is from an earlier move, or from a server that was" \
    "started on it too early. To move the old data, rename that folder"

work=$(mktemp -d)
partial=
trap 'rm -rf "$work" "$partial"' EXIT
trap 'exit 1' HUP INT TERM

# The migration writes a lock into its source, so it gets a copy.
cp -R . "$work/copy"
partial=$(mktemp -d raft-partial.XXXXXX)
cat >"$work/migrate.hcl" <<EOF
storage_source "$storage" { path = "$work/copy" }
storage_destination "raft" { path = "$partial" }
cluster_addr = "$cluster_addr"
EOF

# An interrupted migration exits with 0, so only its last line shows that it is complete.
"$program" operator migrate -config="$work/migrate.hcl" </dev/null >"$work/log" 2>&1 || true
grep -q '^Success! All' "$work/log" || fail "the migration failed: $(tail -n 3 "$work/log")"
[ "$(id -u)" != 0 ] || chown -R "$owner" "$partial"
mv "$partial" raft-storage
echo "Copied $(grep -c 'copied key' "$work/log") entries from $storage storage to $PWD/raft-storage"
