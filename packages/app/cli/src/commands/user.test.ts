import { Readable } from 'node:stream'
import { startKafka } from '@ottla/testing'
import { expect, it, vi } from 'vitest'
import { output, run, runWith } from '../commands.test-support.ts'

it('creates a user, replaces the password for every mechanism, and deletes the user', async () => {
  await using server = await startKafka({
    config: {
      listeners: 'SASL_PLAINTEXT://127.0.0.1:0',
      'sasl.enabled.mechanisms': 'PLAIN,SCRAM-SHA-256,SCRAM-SHA-512',
      'listener.name.sasl_plaintext.plain.sasl.jaas.config':
        'org.apache.kafka.common.security.plain.PlainLoginModule required user_admin="secret";',
    },
  })
  const login = (mechanism: string, name: string, password: string): string[] => [
    `--brokers=${server.bootstrapServers}`,
    ...[
      'security.protocol=SASL_PLAINTEXT',
      `sasl.mechanism=${mechanism}`,
      `sasl.username=${name}`,
      `sasl.password=${password}`,
    ].flatMap((property) => ['-X', property]),
  ]
  const admin = login('PLAIN', 'admin', 'secret')
  const exitCodes = async (password: string): Promise<number[]> => [
    (await run('topic', 'ls', ...login('SCRAM-SHA-256', 'billing', password))).code,
    (await run('topic', 'ls', ...login('SCRAM-SHA-512', 'billing', password))).code,
  ]

  const generated = (await output('user', 'create', 'billing', '--generate', ...admin)).trim()
  expect(await run('user', 'create', 'billing', '--generate', ...admin)).toMatchObject({ code: 5, out: '' })
  expect((await runWith('\n', 'user', 'set-password', 'billing', '--password-stdin', ...admin)).code).toBe(2)
  expect((await run('user', 'set-password', 'biling', '--generate', ...admin)).code).toBe(3)
  expect((await run('user', 'delete', 'billing', ...admin)).code).toBe(2)
  const terminal = Object.assign(Readable.from(['visible\n']), { isTTY: true })
  const stdin = vi.spyOn(process, 'stdin', 'get').mockReturnValue(terminal as never)
  const typed = await run('user', 'set-password', 'billing', '--password-stdin', ...admin)
  stdin.mockRestore()
  expect(typed.err).toContain('cannot read the password from a terminal')
  expect(await exitCodes(generated)).toEqual([0, 0])
  expect(await output('user', 'ls', ...admin)).toContain('billing  SCRAM-SHA-256,SCRAM-SHA-512')

  await runWith('new password\r\n', 'user', 'set-password', 'billing', '--password-stdin', ...admin)
  expect(await exitCodes('new password')).toEqual([0, 0])
  expect(await exitCodes(generated)).toEqual([4, 4])

  await output('user', 'delete', 'billing', '--yes', ...admin)
  expect(await output('user', 'ls', ...admin)).not.toContain('billing')
})
