import { spawnSync } from 'node:child_process'
import { expect, it } from 'vitest'

const canUnshare = spawnSync('unshare', ['-mn', 'true']).status === 0

it.runIf(canUnshare)('qualifies a host name from /etc/hosts, unless it is unknown or an alias of localhost', () => {
  const HOSTS = '127.0.0.1 localhost laptop\n10.1.1.1 kafka1.example.com kafka1'
  const PROGRAM = `
    import { canonicalHostnameOf } from '${new URL('./canonical-hostname.ts', import.meta.url).href}'
    for (const name of ['kafka1', 'laptop', 'unknown']) console.log(await canonicalHostnameOf(name))`
  const script = `f=$(mktemp) && echo "$HOSTS" > $f && mount --bind $f /etc/hosts && "$0" -e "$PROGRAM"; rm $f`
  const { stdout } = spawnSync('unshare', ['-mn', 'sh', '-c', script, process.execPath], {
    env: { ...process.env, HOSTS, PROGRAM },
  })
  expect(String(stdout)).toBe('kafka1.example.com\nlaptop\nunknown\n')
})
