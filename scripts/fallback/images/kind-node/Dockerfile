# What changes least comes first: Docker repeats only the steps from a change on.
FROM debian:bookworm-slim
RUN echo force-unsafe-io >/etc/dpkg/dpkg.cfg.d/speed \
 && apt-get update \
 && DEBIAN_FRONTEND=noninteractive apt-get install --yes --no-install-recommends \
    catatonit ca-certificates conntrack containerd containernetworking-plugins crun ethtool iproute2 iptables jq kmod \
    nftables procps runc systemd systemd-sysv \
 && rm -r /var/cache/apt/* /var/lib/apt/lists/*
# images/base/files of the kind module, as Go has fetched it
COPY kind/ /
COPY pod-network.sh /usr/local/bin/pod-network
COPY pod-network.yaml /kind/manifests/default-cni.yaml
COPY storage.yaml /kind/manifests/default-storage.yaml
COPY kubeadm kubectl kubelet volume-provisioner /usr/bin/
COPY coredns etcd kube-apiserver kube-controller-manager kube-proxy kube-scheduler /kind/programs/
COPY install.sh images.sh /kind/
RUN sh /kind/install.sh && sh /kind/images.sh
# systemd looks for this name to know that it is in a container, and leaves on this signal.
ENV container=docker
STOPSIGNAL SIGRTMIN+3
ENTRYPOINT ["/usr/local/bin/entrypoint", "/sbin/init"]
