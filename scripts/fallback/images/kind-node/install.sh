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
cat >/etc/systemd/system/pod-network.service <<END
[Unit]
StartLimitIntervalSec=0
[Service]
ExecStart=/usr/local/bin/pod-network
Restart=always
RestartSec=1
[Install]
WantedBy=multi-user.target
END
# One rule for all pods: the network plugin would run iptables twenty times for each.
cat >/etc/systemd/system/kubelet.service.d/13-masquerade.conf <<'END'
[Service]
ExecStartPre=/bin/sh -c 'for op in -C -A; do iptables -t nat $$op POSTROUTING -s 10.244.0.0/16 ! -d 10.244.0.0/16 -j MASQUERADE && break; done'
END
systemctl enable kubelet.service containerd.service undo-mount-hacks.service volume-provisioner.service pod-network.service
systemctl mask systemd-binfmt.service

# The node shares its cores with the tests. On a second thread, idle Go programs spend much of their time looking for work.
mkdir -p /etc/systemd/system.conf.d
cat >/etc/systemd/system.conf.d/go.conf <<END
[Manager]
DefaultEnvironment=GOMAXPROCS=1 GOGC=400
END
# Containers start for less with crun and without systemd's units, and no test reads their statistics.
sed -i 's#SystemdCgroup = true#BinaryName = "/usr/bin/crun"#' /etc/containerd/config.toml
sed -i 's/^KUBELET_EXTRA_ARGS=.*/& --cgroup-driver=cgroupfs --housekeeping-interval=10m/' /etc/default/kubelet

# With cgroup v1 the kubelet wants its root under this controller too. kind prepares only what the machine has mounted,
# and systemd mounts the rest. Elsewhere this fails, which the dash allows.
cat >/etc/systemd/system/kubelet.service.d/12-hugetlb.conf <<END
[Service]
ExecStartPre=-/usr/bin/mkdir /sys/fs/cgroup/hugetlb/kubelet
END

# One thread for Go programs in pods too. kind's hook that hides the machine's product name is left out: it runs for each container.
# runc gives a user without a name this HOME, and crun none.
ctr oci spec | jq 'del(.process.rlimits) | .process.env += ["GOMAXPROCS=1", "HOME=/"]' >/etc/containerd/cri-base.json

# Without CAP_SYS_RESOURCE nothing may be made less likely to be killed than containerd is.
sed -i 's/restrict_oom_score_adj = false/restrict_oom_score_adj = true/' /etc/containerd/config.toml
