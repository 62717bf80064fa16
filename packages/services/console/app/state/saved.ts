/** Signals that are persisted in the browser's storage. */
import { type Signal, signal } from '@preact/signals'
import { cluster } from './cluster.ts'

/** For cluster-specific values, such as topic and group names. */
export function persistedClusterSignal(name: string): Signal<string> {
  return persistedSignal(cluster === null ? name : `${name} ${cluster}`)
}

export function persistedSignal(name: string): Signal<string> {
  const value = signal(read(name))
  value.subscribe((now) => write(name, now))
  return value
}

// If storage is unavailable, a value lasts only until the page is closed.
function read(name: string): string {
  try {
    return localStorage.getItem(name) ?? ''
  } catch {
    return ''
  }
}

function write(name: string, value: string): void {
  try {
    if (value === '') localStorage.removeItem(name)
    else localStorage.setItem(name, value)
  } catch {}
}
