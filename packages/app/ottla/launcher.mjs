#!/usr/bin/env node
// Plain JavaScript, so that an old Node can run it and say which Node is necessary.
import * as module from 'node:module'
import { join } from 'node:path'
import { npmProcess } from './npm-process.mjs'

const [major, minor] = process.versions.node.split('.').map(Number)
const runsServers = major > 22 || (major === 22 && minor >= 18)
const first = process.argv[2]
// The other commands also work with Node 20.
if (!runsServers && ['dev', 'start', 'storage'].includes(first)) {
  console.error(`ottla ${first} requires Node 22.18 or newer; this is Node ${process.versions.node}`)
  process.exit(1)
}
// Node 20 lacks these built-ins. Only the command adds them: a library must not patch an application's globals.
Promise.withResolvers ??= () => {
  const resolvers = {}
  const promise = new Promise((resolve, reject) => void Object.assign(resolvers, { resolve, reject }))
  return { promise, ...resolvers }
}
Map.groupBy ??= (items, keyOf) => {
  const groups = new Map()
  let index = 0
  for (const item of items) {
    const key = keyOf(item, index++)
    if (groups.has(key)) groups.get(key).push(item)
    else groups.set(key, [item])
  }
  return groups
}
// `npx ottla dev &` and then `kill %1` ends only npx. The broker must notice that.
if (process.env.npm_lifecycle_event === 'npx' && /^\W*ottla\b/.test(process.env.npm_lifecycle_script ?? '')) {
  const npx = npmProcess()
  if (npx !== null) process.env.OTTLA_STOP_WITH_PARENT ??= String(npx)
}
// The cache of compiled code is in the user's home. Other users could change it in a directory for temporary files.
const home =
  process.env.XDG_CACHE_HOME ?? (process.env.HOME ? join(process.env.HOME, '.cache') : process.env.LOCALAPPDATA)
if (home !== undefined) module.enableCompileCache?.(join(home, 'ottla', 'code'))
await import('./command.js')
