/** What this browser remembers. */
import { type Signal, signal } from '@preact/signals'
import { cluster } from './cluster.ts'

/** For names of topics and groups, and all else that belongs to one cluster. */
export function savedForCluster(name: string): Signal<string> {
  return saved(cluster === null ? name : `${name} ${cluster}`)
}

export function saved(name: string): Signal<string> {
  const value = signal(read(name))
  value.subscribe((now) => write(name, now))
  return value
}

// A browser may refuse to store anything. Then a choice is only kept until the page is closed.
function read(name: string): string {
  try {
    return localStorage.getItem(name) ?? ''
  } catch {
    return ''
  }
}

function write(name: string, value: string): void {
  try {
    localStorage.setItem(name, value)
  } catch {}
}
