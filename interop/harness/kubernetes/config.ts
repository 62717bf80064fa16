// The configuration of a single-node Kubernetes. Its addresses exist only in the test's network namespace.
import { generateKeyPairSync, randomUUID } from 'node:crypto'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

export const NODE_NAME = 'worker'
export const NODE_IP = '10.77.0.1'
export const BRIDGE = 'pods'
export const PAUSE_IMAGE = 'docker.io/library/pause:latest'

/** These commands run in the directory of `writeConfig`. */
export const API_SERVER_ARGS: readonly string[] = [
  '--etcd-servers=http://127.0.0.1:2379',
  '--cert-dir=certs',
  `--advertise-address=${NODE_IP}`,
  '--token-auth-file=tokens.csv',
  '--authorization-mode=RBAC',
  '--service-cluster-ip-range=10.78.0.0/24',
  '--service-account-key-file=accounts.key',
  '--service-account-signing-key-file=accounts.key',
  '--service-account-issuer=https://kubernetes.default.svc',
  '--kubelet-preferred-address-types=InternalIP',
]

export function componentArgs(dir: string): Record<string, readonly string[]> {
  const hostname = `--hostname-override=${NODE_NAME}`
  return {
    'kube-controller-manager': [
      '--leader-elect=false',
      '--service-account-private-key-file=accounts.key',
      '--root-ca-file=certs/apiserver.crt',
    ],
    'kube-scheduler': ['--leader-elect=false'],
    'kube-proxy': [hostname, '--conntrack-max-per-core=0', '--oom-score-adj=0'],
    kubelet: [hostname, '--config=kubelet.json', `--root-dir=${dir}/kubelet`, `--node-ip=${NODE_IP}`],
  }
}

const KUBELET = {
  apiVersion: 'kubelet.config.k8s.io/v1beta1',
  kind: 'KubeletConfiguration',
  authentication: { anonymous: { enabled: true }, webhook: { enabled: false } },
  authorization: { mode: 'AlwaysAllow' },
  // The kubelet is a guest here, and must not manage the machine.
  protectKernelDefaults: true,
  cgroupsPerQOS: false,
  enforceNodeAllocatable: [],
  oomScoreAdj: 0,
  failCgroupV1: false,
  failSwapOn: false,
  imageGCHighThresholdPercent: 100,
  evictionHard: { 'memory.available': '100Mi' },
  clusterDNS: [NODE_IP],
  clusterDomain: 'cluster.local',
  resolvConf: '',
}

const POD_NETWORK = {
  cniVersion: '0.4.0',
  name: 'pods',
  plugins: [
    {
      type: 'bridge',
      bridge: BRIDGE,
      isDefaultGateway: true,
      hairpinMode: true,
      ipam: { type: 'host-local', subnet: '10.77.0.0/24' },
    },
  ],
}

export function writeConfig(dir: string): void {
  const token = randomUUID()
  const cluster = { server: `https://${NODE_IP}:6443`, 'certificate-authority': join(dir, 'certs', 'apiserver.crt') }
  const { privateKey } = generateKeyPairSync('rsa', { modulusLength: 2048 })
  const files = {
    'accounts.key': privateKey.export({ type: 'pkcs1', format: 'pem' }),
    'tokens.csv': `${token},admin,1,system:masters\n`,
    'kubelet.json': JSON.stringify(KUBELET),
    'cni/pods.conflist': JSON.stringify(POD_NETWORK),
    kubeconfig: JSON.stringify({
      apiVersion: 'v1',
      kind: 'Config',
      'current-context': 'test',
      contexts: [{ name: 'test', context: { cluster: 'test', user: 'admin' } }],
      clusters: [{ name: 'test', cluster }],
      users: [{ name: 'admin', user: { token } }],
    }),
    'containerd.toml': `version = 2
root = "${dir}/containerd"
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "${PAUSE_IMAGE}"
restrict_oom_score_adj = true
disable_apparmor = true
cni = { bin_dir = "/usr/lib/cni", conf_dir = "${dir}/cni" }
`,
  }
  mkdirSync(join(dir, 'cni'))
  for (const [name, content] of Object.entries(files)) writeFileSync(join(dir, name), content, { mode: 0o600 })
}

/** Creates the directory of a PersistentVolume, and returns its manifest. */
export function localVolume(dir: string, name: string): object {
  const path = join(dir, 'volumes', name)
  mkdirSync(path, { recursive: true })
  const matchExpressions = [{ key: 'kubernetes.io/hostname', operator: 'Exists' }]
  return {
    apiVersion: 'v1',
    kind: 'PersistentVolume',
    metadata: { name },
    spec: {
      capacity: { storage: '100Gi' },
      accessModes: ['ReadWriteOnce'],
      local: { path },
      nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions }] } },
    },
  }
}
