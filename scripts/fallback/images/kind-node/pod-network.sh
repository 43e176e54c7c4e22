#!/bin/sh
# Gives the pods of this node their addresses, and routes to those of the other nodes. Systemd starts it again when the watch ends.
set -eu

configure() {
  jq --null-input --arg range "$1" '{
    cniVersion: "0.3.1",
    name: "pods",
    plugins: [{
      type: "ptp",
      ipam: {type: "host-local", dataDir: "/run/cni-addresses", ranges: [[{subnet: $range}]], routes: [{dst: "0.0.0.0/0"}]}
    }]
  }' >/etc/cni/net.d/10-pods.conflist
}

mkdir -p /etc/cni/net.d
fields='{.metadata.name} {.status.addresses[?(@.type=="InternalIP")].address} {.spec.podCIDR}{"\n"}'
kubectl --kubeconfig=/etc/kubernetes/kubelet.conf get nodes --watch --output=jsonpath="$fields" |
  while read -r node address range; do
    [ -n "$range" ] || continue
    if [ "$node" != "$(hostname)" ]; then
      ip route replace "$range" via "$address"
    elif [ ! -e /etc/cni/net.d/10-pods.conflist ]; then
      configure "$range"
    fi
  done
