// A real single-node Kubernetes with the image of the working tree. It lives in the test's network, mount and PID
// namespaces, so the test reaches Services by name. Nothing enforces NetworkPolicies. Needs root.
import { execFileSync } from 'node:child_process'
import { createWriteStream, mkdirSync, mkdtempSync, realpathSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, dirname, join } from 'node:path'
import { condaFolder } from '../cache.ts'
import { assertOwnNetwork } from '../own-network.ts'
import { IMAGE, Podman } from '../podman.ts'
import { commandOutput, outsideStart, sleep, startChild, until } from '../process.ts'
import { API_SERVER_ARGS, BRIDGE, componentArgs, localVolume, NODE_IP, PAUSE_IMAGE, writeConfig } from './config.ts'
import { API_URL, serveDns } from './dns.ts'

/** A hang guard. It is far below the chart's grace period, so a shutdown that ends by its timeout fails the test. */
export const TIMEOUT_MS = 300_000
const VOLUME_COUNT = 16

export interface Pod {
  readonly name: string
  readonly uid: string
  readonly state: 'pending' | 'unready' | 'ready' | 'terminating'
  readonly restarts: number
}

interface PodManifest {
  readonly metadata: { readonly name: string; readonly uid: string; readonly deletionTimestamp?: string }
  readonly status: {
    readonly containerStatuses?: readonly { ready: boolean; started: boolean; restartCount: number }[]
  }
}

const binary = (name: string): string => join(condaFolder('kubernetes'), 'bin', name)

export class Kubernetes {
  readonly #dir = mkdtempSync(join(tmpdir(), 'kubernetes-'))
  readonly #env = { KUBECONFIG: join(this.#dir, 'kubeconfig'), KUBECACHEDIR: join(this.#dir, 'cache') }

  async start(): Promise<void> {
    assertOwnNetwork()
    const dir = this.#dir
    const images = await saveImages(dir)
    isolateFromMachine(dir)
    writeConfig(dir)
    this.#spawn(join(condaFolder('etcd'), 'bin', 'etcd'), ['--data-dir=/var/lib/etcd'])
    this.#spawn('containerd', ['--config=containerd.toml'])
    this.#spawn(binary('kube-apiserver'), API_SERVER_ARGS)
    await this.#execute('ctr', ['--namespace=k8s.io', 'images', 'import', images])
    await this.#awaitSuccess('get --raw /readyz')
    for (const [name, args] of Object.entries(componentArgs(dir))) {
      this.#spawn(binary(name), ['--kubeconfig=kubeconfig', ...args])
    }
    this.#spawn(binary('kubectl'), ['proxy'])
    const items = Array.from({ length: VOLUME_COUNT }, (_, index) => localVolume(dir, `volume-${index}`))
    await this.kubectl('create --filename -', JSON.stringify({ apiVersion: 'v1', kind: 'List', items }))
    await this.#awaitSuccess('wait nodes --all --for=condition=Ready')
    await this.#awaitSuccess('get serviceaccount default')
    await this.kubectl('label namespace default pod-security.kubernetes.io/enforce=restricted')
    void serveDns(dir)
  }

  /** Processes end with the namespaces, but the cgroups of containers would stay on the machine. */
  async removeContainers(): Promise<void> {
    await this.kubectl('delete statefulsets,deployments,jobs --all')
    await this.kubectl('delete pods --all --now --timeout=60s')
  }

  /** `line` is split at spaces. Resolves to the standard output, and rejects if the command fails. */
  kubectl(line: string, stdin = ''): Promise<string> {
    return this.#execute(binary('kubectl'), line.split(' '), stdin)
  }

  helm(args: readonly string[], stdin = ''): Promise<string> {
    return this.#execute(join(condaFolder('kubernetes-helm'), 'bin', 'helm'), args, stdin)
  }

  /** Forwards the same port on loopback, until the pod ends. */
  portForward(pod: string, port: number): void {
    startChild(binary('kubectl'), ['port-forward', pod, String(port)], this.#env)
  }

  /** The pods of the default namespace, ordered by name. */
  async pods(): Promise<Pod[]> {
    const { items } = (await (await fetch(`${API_URL}/namespaces/default/pods`)).json()) as { items: PodManifest[] }
    return items.map((pod) => {
      const { name, uid } = pod.metadata
      return { name, uid, state: stateOf(pod), restarts: pod.status.containerStatuses?.[0]?.restartCount ?? 0 }
    })
  }

  /** Waits until the pods have exactly these states, in the order of their names. */
  async awaitPods(...states: readonly Pod['state'][]): Promise<Pod[]> {
    let pods: Pod[] = []
    const probe = async (): Promise<Pod[] | undefined> => {
      await sleep(400)
      pods = await this.pods()
      return pods.map(({ state }) => state).join() === states.join() ? pods : undefined
    }
    return await until(`the pods are [${states.join()}]`, TIMEOUT_MS, probe, () => JSON.stringify(pods))
  }

  async printLogs(): Promise<void> {
    for (const { name, state } of await this.pods()) {
      console.log(
        `${name} is ${state}:\n${await this.kubectl(`logs ${name} --all-containers --tail=30`).catch(String)}`,
      )
    }
  }

  #spawn(program: string, args: readonly string[]): void {
    const { stderr } = startChild(program, args, this.#env, this.#dir).process
    stderr.pipe(createWriteStream(join(this.#dir, `${basename(program)}.log`)))
  }

  async #awaitSuccess(line: string): Promise<void> {
    const attempt = (): Promise<unknown> => this.kubectl(line).catch(() => sleep(1000))
    await outsideStart(until(`kubectl ${line}`, TIMEOUT_MS, attempt))
  }

  #execute(program: string, args: readonly string[], stdin = ''): Promise<string> {
    return commandOutput(program, args, { stdin, env: this.#env, timeoutMs: TIMEOUT_MS })
  }
}

function stateOf({ metadata, status }: PodManifest): Pod['state'] {
  if (metadata.deletionTimestamp !== undefined) return 'terminating'
  const container = status.containerStatuses?.[0]
  if (container?.started !== true) return 'pending'
  return container.ready ? 'ready' : 'unready'
}

/** The sandbox image of a pod only has to sleep and reap, which the static catatonit does. */
async function saveImages(dir: string): Promise<string> {
  const podman = new Podman()
  const [pause, images] = [join(dir, 'pause.tar'), join(dir, 'images.tar')]
  execFileSync('tar', ['--create', '--dereference', '--file', pause, '--directory=/usr/bin', 'catatonit'])
  await podman.run(['import', '--change=ENTRYPOINT ["/catatonit","-P"]', pause, PAUSE_IMAGE])
  await podman.saveImages(images, [IMAGE, PAUSE_IMAGE])
  return images
}

function isolateFromMachine(dir: string): void {
  const resolvConf = realpathSync('/etc/resolv.conf')
  for (const path of ['/run', '/var/lib', '/var/log']) execFileSync('mount', ['--types=tmpfs', 'none', path])
  execFileSync('mount', ['--make-rshared', '/'])
  // systemd-resolved keeps the file in /run, which is now empty.
  mkdirSync(dirname(resolvConf), { recursive: true })
  if (resolvConf.startsWith('/run/')) writeFileSync(resolvConf, '')
  const privateFiles = {
    [resolvConf]: `nameserver ${NODE_IP}\nsearch cluster.local\noptions ndots:5`,
    // The kubelet insists on these machine-wide values.
    '/proc/sys/vm/overcommit_memory': '1',
    '/proc/sys/kernel/panic': '10',
    '/proc/sys/kernel/panic_on_oops': '1',
  }
  for (const [path, content] of Object.entries(privateFiles)) {
    const copy = join(dir, basename(path))
    writeFileSync(copy, `${content}\n`)
    execFileSync('mount', ['--bind', copy, path])
  }
  const commands = [
    // Without a fixed address, the bridge takes that of a pod, and changes it when the pod is deleted.
    `link add ${BRIDGE} address 02:00:00:77:00:01 type bridge`,
    `address add ${NODE_IP}/24 dev ${BRIDGE}`,
    `link set ${BRIDGE} up`,
    `route add default dev ${BRIDGE}`,
  ]
  execFileSync('ip', ['-batch', '-'], { input: commands.join('\n') })
}
