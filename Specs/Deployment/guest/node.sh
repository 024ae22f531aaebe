# Makes the guest a Kubernetes node. chart.sh puts its files in /mnt, and real_node.py the credentials on a third disk.
[ "$(uname -n)" = guest ] || { echo "node.sh changes this machine's network; use chart.sh" >&2; exit 1; }
set -eu
trap 'echo "guest: failed"' EXIT
mkdir -p /etc/kubernetes /etc/cni/net.d /volumes/{0..15}
tar -C /etc/kubernetes -xf /dev/vdc
cd /etc/kubernetes

modprobe virtio_net
ip address add 10.77.0.2/24 dev eth0
ip link set eth0 up
ip route add default via 10.77.0.1
echo 1 > /proc/sys/net/ipv4/ip_forward
cat > /etc/cni/net.d/pods.conf << 'END'
{"cniVersion": "1.0.0", "name": "pods", "type": "ptp",
 "ipam": {"type": "host-local", "subnet": "10.244.0.0/24", "routes": [{"dst": "0.0.0.0/0"}]}}
END

cat > /etc/containerd/config.toml << 'END'
version = 2
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "localhost/pause:1"
cni.bin_dir = "/usr/lib/cni"
END
systemctl start containerd

# The images get the names that helm.md has for them in a registry.
export CONTAINERD_NAMESPACE=k8s.io
ctr images import /mnt/images.tar
ctr images import /mnt/old-image.tar
for image in $(ctr images list --quiet | grep ^localhost/actor-etcd:); do
  ctr images tag "$image" "registry.example.com/actor-etcd/etcd:3.7.0-actor.${image#*:}"
done

cat > kubelet.yaml << 'END'
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
authentication: {x509: {clientCAFile: /etc/kubernetes/pki/ca.crt}}
clusterDNS: [10.77.0.1]
clusterDomain: cluster.local
END
/mnt/kube-proxy --kubeconfig super-admin.conf --cluster-cidr 10.244.0.0/24 &
/mnt/kubelet --kubeconfig super-admin.conf --config kubelet.yaml --node-ip 10.77.0.2
