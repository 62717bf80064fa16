import type { SpawnSyncOptions } from 'node:child_process'

export function runNpm(args: readonly string[], options?: SpawnSyncOptions): string
export function installationState(directory: string): 'missing' | 'outdated' | 'current'
export function installDependencies(directory: string): void
export function packageScript(directory: string, packageName: string, name?: string): string
