# A static pod for /etc/kubernetes/manifests on each control-plane node. See docs/guides/delivery/kubernetes-kms.md.
apiVersion: v1
kind: Pod
metadata:
  name: strongroom-kms
  namespace: kube-system
spec:
  # The pod network and the cluster's DNS need the API server, which needs this pod.
  hostNetwork: true
  priorityClassName: system-node-critical
  priority: 2000001000
  automountServiceAccountToken: false
  containers:
    - name: provider
      image: registry.example/strongroom:0.5.0
      args:
        - kubernetes
        - kms-provider
        - --address=vault-1.example:8200,vault-2.example:8200,vault-3.example:8200
        - --ca-cert=/etc/strongroom-kms/ca.pem
        - --role-id-file=/etc/strongroom-kms/role-id
        - --secret-id-file=/etc/strongroom-kms/secret-id
        - --key=kubernetes
        - --socket=/var/lib/strongroom-kms/kms.sock
      resources: { requests: { cpu: 50m, memory: 128Mi }, limits: { memory: 512Mi } }
      securityContext:
        # The API server's user, because only the owner can open the socket.
        runAsUser: 0
        allowPrivilegeEscalation: false
        readOnlyRootFilesystem: true
        capabilities: { drop: [ALL] }
        seccompProfile: { type: RuntimeDefault }
      volumeMounts:
        - { name: credentials, mountPath: /etc/strongroom-kms, readOnly: true }
        - { name: socket, mountPath: /var/lib/strongroom-kms }
  volumes:
    - { name: credentials, hostPath: { path: /etc/strongroom-kms, type: Directory } }
    # This folder also holds the last key id, so it must survive a reboot.
    - { name: socket, hostPath: { path: /var/lib/strongroom-kms, type: DirectoryOrCreate } }
