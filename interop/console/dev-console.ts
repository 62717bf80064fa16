// The console of `ottla dev` in a browser, for one test file. With SCREENSHOTS=folder, checks save pictures.
import { execFile } from 'node:child_process'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { Kafka } from '@ottla/client'
import { afterAll, expect } from 'vitest'
import { currentBundle } from '../../tools/command.mjs'
import { startChild, stopChild, until } from '../harness/process.ts'
import { accessProblems, launchBrowser, type Page, replaceText } from './browser.ts'

export const WAIT = { timeout: 30_000 }

interface DevConsole {
  readonly addresses: Readonly<Record<'kafka' | 'http' | 'connect' | 'registry', string>>
  readonly page: Page
  readonly kafka: Kafka
  /** Runs a command against the cluster, and resolves to its standard error. */
  readonly ottla: (...args: string[]) => Promise<string>
  /** Runs statements on the SQL page. */
  readonly run: (statements: string) => Promise<void>
  /** Fails on script errors, and on violations of WCAG or the Content Security Policy. */
  readonly check: (name: string) => Promise<void>
}

export async function openDevConsole(
  screenshotPrefix: string,
  env: Record<string, string> = {},
  timezoneId = 'UTC',
): Promise<DevConsole> {
  const command = join(await currentBundle(), 'command.js')
  const dev = startChild(
    process.execPath,
    [command, 'dev', '--memory', '--json', '--kafka-port', '0', '--http-port', '0'],
    env,
  )
  const banner = await until('the banner', WAIT.timeout, () => /^\{.*\}$/m.exec(dev.output())?.[0])
  const addresses = JSON.parse(banner) as DevConsole['addresses']
  const kafka = new Kafka({ brokers: [addresses.kafka], logger: 'error' })
  const browser = await launchBrowser()
  afterAll(async () => {
    await browser.close()
    await kafka.close()
    await stopChild(dev)
  })
  const page = await browser.newPage({
    baseURL: addresses.http,
    reducedMotion: 'reduce',
    timezoneId,
    viewport: { width: 1440, height: 1000 },
  })
  page.setDefaultTimeout(WAIT.timeout)
  const errors: string[] = []
  page.on('pageerror', (error) => errors.push(error.message))
  page.on('console', (message) => {
    // The tests provoke HTTP errors on purpose.
    if (message.type() === 'error' && !message.text().startsWith('Failed to load resource')) errors.push(message.text())
  })
  return {
    addresses,
    page,
    kafka,
    ottla: async (...args) =>
      (await promisify(execFile)(process.execPath, [command, ...args, '-b', addresses.kafka])).stderr,
    run: async (statements) => {
      await replaceText(page, 'Statements', statements)
      await page.keyboard.press('Control+Enter')
    },
    check: async (name) => {
      expect.soft([...(await accessProblems(page, name)), ...errors.splice(0)]).toEqual([])
      const folder = process.env['SCREENSHOTS']
      if (folder === undefined) return
      for (const colorScheme of ['dark', 'light'] as const) {
        await page.emulateMedia({ colorScheme })
        await page.screenshot({ path: join(folder, `${screenshotPrefix}-${name}-${colorScheme}.png`) })
      }
    },
  }
}
