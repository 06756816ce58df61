#!/bin/sh
# Builds the guests' inputs in the current directory, from Debian's packages. Only this step uses the network.
#
#   disk.img, vmlinuz, initrd.img   Debian 13 without Node.js
#   key                             root's SSH key
#   base.tar                        a minimal root file system, which stands in for the image debian:trixie-slim
#   arm64/                          the libraries that qemu-aarch64 needs to run the arm64 archive
set -eu
export DEBIAN_FRONTEND=noninteractive LC_ALL=C

debootstrap --variant=minbase trixie root
printf '#!/bin/sh\nexit 101\n' >root/usr/sbin/policy-rc.d
chmod 755 root/usr/sbin/policy-rc.d
echo force-unsafe-io >root/etc/dpkg/dpkg.cfg.d/unsafe-io
chroot root sh -ec 'dpkg --add-architecture arm64; apt-get update
  apt-get install -y --no-install-recommends ca-certificates; apt-get clean'
tar -C root -cf base.tar --exclude=./var/lib/apt/lists/* --exclude=./usr/share/doc --exclude=./usr/share/locale .

mount -t proc proc root/proc
chroot root sh -e <<'END'
apt-get install -y --no-install-recommends systemd systemd-sysv udev dbus kmod linux-image-cloud-amd64 tiny-initramfs \
  iproute2 iptables procps sudo curl openssh-server containerd runc containernetworking-plugins \
  docker.io docker-cli docker-buildx docker-compose </dev/null
mkdir -p /opt/debs /opt/arm64
cd /opt/debs
apt-get download libc6:arm64 libstdc++6:arm64 libgcc-s1:arm64 libatomic1:arm64
for deb in *.deb; do dpkg -x "$deb" /opt/arm64 && rm "$deb"; done
ln -s usr/lib /opt/arm64/lib
apt-get download etcd-server etcd-client
apt-get clean
mktirfs -o /initrd.guest -m no -M no --include-modules=virtio_pci,virtio_blk,ext4 "$(ls /usr/lib/modules)"

cat >/etc/systemd/system/address.service <<'UNIT'
[Unit]
Wants=sys-subsystem-net-devices-eth0.device
After=sys-subsystem-net-devices-eth0.device
Before=network-online.target ssh.service
[Service]
Type=oneshot
ExecStart=sh -ec 'ip address add $ADDRESS/24 dev eth0; ip link set eth0 up; ip route add default via 10.0.0.254'
[Install]
WantedBy=multi-user.target
UNIT
systemctl enable address
systemctl disable docker.service docker.socket containerd
# Under emulation, these would take CPU time from the test.
systemctl mask apt-daily.timer apt-daily-upgrade.timer dpkg-db-backup.timer e2scrub_reap.service fstrim.timer \
  getty.target ldconfig.service
echo 'UsePAM no' >/etc/ssh/sshd_config.d/test.conf
usermod -p '*' root
mkdir -p /mnt/files /root/.ssh
printf '/dev/vda / ext4 defaults\n/dev/vdb /mnt/files ext4 ro\n' >/etc/fstab
echo '127.0.0.1 localhost m1 m2 m3' >/etc/hosts
: >/etc/resolv.conf
rm -r /usr/sbin/policy-rc.d /var/lib/apt/lists/* /etc/hostname
END

umount root/proc
ssh-keygen -q -t ed25519 -N '' -f key
mv key.pub root/root/.ssh/authorized_keys
mv root/opt/arm64 arm64
mv root/initrd.guest initrd.img
cp root/boot/vmlinuz-* vmlinuz
mkfs.ext4 -q -d root disk.img 8G
rm -r --one-file-system root
