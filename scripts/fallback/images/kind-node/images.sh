#!/bin/sh
# Puts the images that a control plane runs into the node's containerd, so that it never pulls.
# One layer holds all programs; the images are that layer under several names.
set -eu
work=$(mktemp -d)
root=$work/root
mkdir -p "$root/usr/local/bin" "$root/usr/sbin" "$root/tmp"

mv /kind/programs/* "$root/usr/local/bin/"
cp /usr/bin/catatonit "$root/usr/local/bin/pause"

# kube-proxy calls iptables, which comes with its libraries and extensions.
extensions=$(dirname "$(find /usr/lib -name libxt_comment.so)")
libraries=$(ldd /usr/sbin/xtables-nft-multi "$extensions"/*.so | grep -o '/[^ :]*\.so[^ :]*' | sort -u)
cp --parents --recursive --dereference $libraries "$extensions" "$root"
cp /usr/sbin/xtables-nft-multi "$root/usr/sbin/"
for tool in iptables iptables-save iptables-restore ip6tables ip6tables-save ip6tables-restore; do
  ln -s xtables-nft-multi "$root/usr/sbin/$tool"
done

tar --create --directory "$root" --file "$work/layer.tar" --sort=name .
rm -r "$root"
digest=$(sha256sum "$work/layer.tar" | cut -d' ' -f1)

# An image for each name that kubeadm or containerd asks for. Its program has the name's last part.
names=$(
  kubeadm config images list --kubernetes-version "$(cat /kind/version)"
  sed -n 's/.*sandbox_image = "\(.*\)"/\1/p' /etc/containerd/config.toml
)
for name in $names; do
  program=$(basename "${name%:*}")
  if [ "$program" = pause ]; then flags='["-P"]'; else flags='[]'; fi
  jq --null-input --arg program "/usr/local/bin/$program" --argjson flags "$flags" --arg digest "sha256:$digest" \
    --arg architecture "$(dpkg --print-architecture)" '{
      $architecture, os: "linux",
      config: {Env: ["PATH=/usr/local/bin:/usr/sbin", "GOGC=400"], Entrypoint: ([$program] + $flags)},
      rootfs: {type: "layers", diff_ids: [$digest]}
    }' >"$work/$program.json"
  jq --null-input --arg name "$name" --arg config "$program.json" \
    '{Config: $config, RepoTags: [$name], Layers: ["layer.tar"]}'
done | jq --slurp . >"$work/manifest"
mv "$work/manifest" "$work/manifest.json"
(cd "$work" && tar --create --file images.tar --remove-files ./*.json layer.tar)

containerd >"$work/containerd.log" 2>&1 &
containerd=$!
until ctr version >/dev/null 2>&1; do
  kill -0 "$containerd" || { cat "$work/containerd.log" >&2; exit 1; }
  sleep 0.1
done
ctr --namespace k8s.io images import --all-platforms --no-unpack "$work/images.tar"
kill "$containerd"
wait "$containerd" || true
rm -r "$work"
