/** The resources that a process uses now, from Linux's /proc. */
import { readdirSync, readFileSync } from 'node:fs'

export function memoryMegabytes(pid: number): number {
  return Number(/VmRSS:\s+(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))![1]) / 1024
}

export function descriptors(pid: number): number {
  return readdirSync(`/proc/${pid}/fd`).length
}

/** The user and system time in the text of a `stat` file, which counts in ticks of 10 ms. */
export function cpuSecondsOf(stat: string): number {
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ')
  return (Number(fields[11]) + Number(fields[12])) / 100
}

/** The CPU time of a JVM's JIT compiler threads. 0 for other processes. */
export function compilerSeconds(pid: number): number {
  let seconds = 0
  for (const thread of readdirSync(`/proc/${pid}/task`)) {
    try {
      const stat = readFileSync(`/proc/${pid}/task/${thread}/stat`, 'utf8')
      if (/\(C[12] Compiler/.test(stat)) seconds += cpuSecondsOf(stat)
    } catch {
      // The thread has ended since the listing.
    }
  }
  return seconds
}

/** The clock ticks of all cores since boot. Time stolen by a hypervisor counts as busy, and I/O wait as idle. */
export function machineTicks(): { busy: number; stolen: number; total: number } {
  const ticks = readFileSync('/proc/stat', 'utf8').split(/\s+/, 9).slice(1).map(Number)
  const total = ticks.reduce((sum, value) => sum + value, 0)
  const [idle, ioWait, stolen] = [ticks[3]!, ticks[4]!, ticks[7]!]
  return { busy: total - idle - ioWait, stolen, total }
}
