/** Controls the processes of `load.go` for one workload. */
import { createInterface } from 'node:readline'
import { type Child, killChild, startChild } from '../../interop/harness/process.ts'
import type { Workload } from './catalog.ts'
import { CA_FILE, type Cluster, TIMEOUT_MS } from './cluster.ts'
import type { ClientSample, Interval } from './results.ts'

type WindowReport = ClientSample & { readonly stallIntervals?: readonly Interval[] }

export class LoadGenerator {
  readonly #child: Child
  readonly #lines: AsyncIterator<string>
  #totalRecords = 0

  constructor(binary: string, command: 'run' | 'fill' | 'drain', cluster: Cluster, workload: Workload) {
    const endpoint =
      workload.scenario === 'tls' ? { brokers: cluster.tlsAddresses, caFile: CA_FILE } : { brokers: cluster.addresses }
    this.#child = startChild(binary, [command, JSON.stringify({ ...workload, ...endpoint, topic: workload.name })])
    this.#child.process.stderr.on('data', (chunk: Buffer) => process.stderr.write(chunk))
    this.#lines = createInterface(this.#child.process.stdout)[Symbol.asyncIterator]()
  }

  /** Waits for the end of `fill` or `drain`. */
  async finished(): Promise<void> {
    const status = await this.#withTimeout(this.#child.exited)
    if (status !== 0) throw new Error(`the load generator failed or timed out (${status})`)
  }

  async ready(): Promise<void> {
    await this.#readLine()
  }

  /** The records acknowledged from the start until the last window was reported. */
  get totalRecords(): number {
    return this.#totalRecords
  }

  beginWindow(): void {
    this.#child.process.stdin.write('begin\n')
  }

  async endWindow(): Promise<WindowReport> {
    this.#child.process.stdin.write('end\n')
    const { totalRecords, ...report } = JSON.parse(await this.#readLine()) as WindowReport & { totalRecords: number }
    this.#totalRecords = totalRecords
    return report
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await killChild(this.#child)
  }

  async #readLine(): Promise<string> {
    const line = await this.#withTimeout(this.#lines.next())
    if (line.done === true) throw new Error(`the load generator failed or timed out (${await this.#child.exited})`)
    return line.value
  }

  #withTimeout<T>(pending: Promise<T>): Promise<T> {
    const timer = setTimeout(() => this.#child.process.kill('SIGKILL'), TIMEOUT_MS)
    return pending.finally(() => clearTimeout(timer))
  }
}
