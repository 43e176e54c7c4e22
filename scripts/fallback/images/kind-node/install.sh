#!/bin/sh
# Makes a node out of Debian, kind's files and the programs. The steps are those of kind's own Dockerfile.
set -eu

chmod 0755 /usr/local/bin/* /kind/bin/*
kubelet --version | grep --only-matching 'v[0-9.]*' >/kind/version

# Where kind's files look for what Debian has elsewhere.
ln -s /usr/bin/containerd /usr/local/bin/containerd
mkdir -p /opt/cni /etc/kubernetes/manifests
ln -s /usr/lib/cni /opt/cni/bin

# Only what a node needs may start.
rm -f /lib/systemd/system/multi-user.target.wants/* /etc/systemd/system/*.wants/* \
  /lib/systemd/system/local-fs.target.wants/* /lib/systemd/system/basic.target.wants/* \
  /lib/systemd/system/sockets.target.wants/*udev* /lib/systemd/system/sockets.target.wants/*initctl* \
  /lib/systemd/system/sysinit.target.wants/systemd-tmpfiles-setup.service
echo 'ReadKMsg=no' >>/etc/systemd/journald.conf
cat >/etc/systemd/system/volume-provisioner.service <<END
[Unit]
StartLimitIntervalSec=0
[Service]
ExecStart=/usr/bin/volume-provisioner
Restart=always
RestartSec=1
# A pod of any user has to be able to write to its claim.
UMask=0000
[Install]
WantedBy=multi-user.target
END
systemctl enable kubelet.service containerd.service undo-mount-hacks.service volume-provisioner.service
systemctl mask systemd-binfmt.service

# With cgroup v1 the kubelet wants its slice under this controller too. kind prepares only what the machine has mounted,
# and systemd mounts the rest. Elsewhere this fails, which the dash allows.
cat >/etc/systemd/system/kubelet.service.d/12-hugetlb.conf <<END
[Service]
ExecStartPre=-/usr/bin/mkdir /sys/fs/cgroup/hugetlb/kubelet.slice
END

# Every container sees the node's product name, and not the machine's.
ctr oci spec |
  jq 'del(.process.rlimits) | .hooks.createContainer += [{"path": "/kind/bin/mount-product-files.sh"}]' \
    >/etc/containerd/cri-base.json

# Without CAP_SYS_RESOURCE nothing may be made less likely to be killed than containerd is.
sed -i 's/restrict_oom_score_adj = false/restrict_oom_score_adj = true/' /etc/containerd/config.toml
