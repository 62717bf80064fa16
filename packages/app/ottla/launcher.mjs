#!/usr/bin/env node
// Plain JavaScript, so that an old Node can run it and say which Node is necessary.
import * as module from 'node:module'
import { join } from 'node:path'
import { npmProcess } from './npm-process.mjs'

if (Number.parseInt(process.versions.node, 10) < 26) {
  console.error(`ottla requires Node 26 or newer; this is Node ${process.versions.node}`)
  process.exit(1)
}
// `npx ottla dev &` and then `kill %1` ends only npx. The broker must notice that.
if (process.env.npm_lifecycle_event === 'npx' && /^\W*ottla\b/.test(process.env.npm_lifecycle_script ?? '')) {
  const npx = npmProcess()
  if (npx !== null) process.env.OTTLA_STOP_WITH_PARENT ??= String(npx)
}
// The cache of compiled code is in the user's home. Other users could change it in a directory for temporary files.
const home =
  process.env.XDG_CACHE_HOME ?? (process.env.HOME ? join(process.env.HOME, '.cache') : process.env.LOCALAPPDATA)
if (home !== undefined) module.enableCompileCache(join(home, 'ottla', 'code'))
await import('./command.js')
