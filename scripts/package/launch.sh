#!/bin/sh
# The commands of the npm package: runs the program named like this link, with the Node that npm has installed beside it,
# or else with that of the system.
name=$(basename "$0")
package=$(dirname "$(readlink -f "$0")")/../..
if [ "$name" = kubectl_complete-openbao ]; then
  # kubectl calls this name for a plugin's completions.
  name=kubectl-openbao
  set -- complete -- "$@"
fi
# Stores read the proxy variables themselves. With this one, the AWS SDK would ask the proxy for the identity of the machine.
if [ "$name" = backup-executor ]; then unset NODE_USE_ENV_PROXY; fi
node=node
# A project has its dependencies side by side, and a global installation has them inside.
for own in "$package"/../node-*/bin/node "$package"/node_modules/node-*/bin/node; do
  if [ -x "$own" ]; then node=$own; fi
done
if [ "$node" = node ]; then
  found=$(node --version 2>/dev/null)
  case $found in v2[6-9].* | v[3-9][0-9].*) ;; *)
    echo "$name needs Node.js 26 or newer, and found ${found:-none}. With npm install --include=optional, it brings its own." >&2
    exit 1 ;;
  esac
fi
# The archive of a release has bundles. An installation from Git has the source, since npm cannot build what it installs globally.
if [ ! -d "$package/src" ]; then exec "$node" "$package/dist/$name.mjs" "$@"; fi
exec "$node" --disable-warning=ExperimentalWarning --import="$package/scripts/package/strip-types.js" "$package/src/main/$name.ts" "$@"
