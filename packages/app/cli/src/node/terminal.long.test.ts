/**
 * Tests with real processes and signals: the terminal of a node is closed, or the program that reads its output ends.
 */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { afterEach, describe, expect, it } from 'vitest'
import { clientOnce, MAIN, Ottla, removeScratch } from '../child.test-support.ts'

afterEach(removeScratch)

const DEV = ['dev', '--kafka-port', '0', '--http-port', '0', '--memory']

describe('a node in the foreground', () => {
  it('continues without a log when nobody reads its output, and still stops cleanly', async () => {
    const running = new Ottla(DEV)
    const kafka = /Kafka\s+(\S+)/.exec(await running.says('Ctrl-C'))![1]!
    running.child.stdout!.destroy()
    running.child.stderr!.destroy()
    // The node writes a line for each client. The first line meets the closed pipe.
    for (const name of ['a', 'b', 'c']) await clientOnce(kafka, name)
    running.child.kill('SIGTERM')
    expect(await once(running.child, 'exit')).toEqual([0, null])
  })

  it('ignores SIGHUP without a terminal, as under nohup', async () => {
    const running = new Ottla([...DEV, '--json'], { under: ['nohup'] })
    const { kafka } = await running.json()
    running.child.kill('SIGHUP')
    await clientOnce(kafka, 'a')
    running.child.kill('SIGHUP')
    await clientOnce(kafka, 'b')
    running.child.kill('SIGTERM')
    expect(await running.ended).toMatchObject({ code: 0 })
  })

  it.runIf(process.platform === 'linux')('stops cleanly when its terminal is closed', async () => {
    // python3's pty module gives the node a terminal; its end closes that terminal.
    const program = `import os, pty, sys
pid, terminal = pty.fork()
if pid == 0: os.execv(sys.argv[1], sys.argv[1:])
text = b''
while b'}' not in text: text += os.read(terminal, 1000)
os.close(terminal)
sys.exit(os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1]))`
    const child = spawn('python3', ['-c', program, process.execPath, MAIN, ...DEV, '--json'], { stdio: 'ignore' })
    expect(await once(child, 'exit')).toEqual([0, null])
  })
})
