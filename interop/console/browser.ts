// A real browser (Chromium of the system), and a check of each page for people who use a keyboard or a screen reader.

import { readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { npmModules } from '../harness/cache.ts'
import { outsideStart } from '../harness/process.ts'

const require = createRequire(join(npmModules, 'index.js'))

/**
 * The part of Playwright's API that the tests need. The package is not installed with the project, so its types are
 * missing.
 */
export interface Locator {
  getByRole: Page['getByRole']
  getByText: Page['getByText']
  getByLabel: Page['getByLabel']
  click(): Promise<void>
  dblclick(): Promise<void>
  hover(): Promise<void>
  allInnerTexts(): Promise<string[]>
  fill(text: string): Promise<void>
  press(key: string): Promise<void>
  locator(selector: string): Locator
  waitFor(options?: { readonly state?: 'visible' | 'attached' | 'detached'; readonly timeout?: number }): Promise<void>
  selectOption(value: string): Promise<unknown>
  setInputFiles(file: { readonly name: string; readonly mimeType: string; readonly buffer: Buffer }): Promise<void>
  inputValue(): Promise<string>
  count(): Promise<number>
  innerText(): Promise<string>
  isDisabled(): Promise<boolean>
  isChecked(): Promise<boolean>
  first(): Locator
}

interface Route {
  request(): { url(): string; headers(): Readonly<Record<string, string>> }
  continue(): Promise<void>
  fetch(): Promise<{ text(): Promise<string> }>
  abort(): Promise<void>
  fulfill(options: { readonly response: unknown; readonly body?: string }): Promise<void>
}

export interface Page {
  goto(url: string): Promise<unknown>
  getByRole(role: string, options?: { readonly name?: string | RegExp; readonly exact?: boolean }): Locator
  getByText(text: string | RegExp): Locator
  getByLabel(text: string | RegExp): Locator
  locator(selector: string): Locator
  evaluate<T>(script: string): Promise<T>
  emulateMedia(media: { readonly colorScheme: 'light' | 'dark' }): Promise<void>
  setViewportSize(size: { readonly width: number; readonly height: number }): Promise<void>
  screenshot(options: { readonly path: string; readonly fullPage?: boolean }): Promise<unknown>
  context(): {
    cookies(url: string): Promise<readonly { readonly name: string; readonly value: string }[]>
    addCookies(cookies: readonly object[]): Promise<void>
  }
  close(): Promise<void>
  url(): string
  route(pattern: string, handle: (route: Route) => Promise<void>): Promise<void>
  unrouteAll(): Promise<void>
  readonly keyboard: {
    press(key: string): Promise<void>
    type(text: string): Promise<void>
    insertText(text: string): Promise<void>
  }
  on(event: 'console', listener: (message: { type(): string; text(): string }) => void): void
  on(event: 'pageerror', listener: (error: Error) => void): void
  setDefaultTimeout(ms: number): void
}

export interface Browser {
  newPage(options: object): Promise<Page>
  close(): Promise<void>
}

interface Playwright {
  readonly chromium: { launch(options: object): Promise<Browser> }
}

export async function launchBrowser(): Promise<Browser> {
  const { chromium } = require('playwright-core') as Playwright
  // Chromium refuses its sandbox to root, and these tests open only pages of this machine.
  return await outsideStart(chromium.launch({ executablePath: '/usr/bin/chromium', args: ['--no-sandbox'] }))
}

/** Calls the API from the page, with its login. */
export async function send(page: Page, method: string, url: string, body: object): Promise<void> {
  const request = { method, headers: { 'content-type': 'application/json' }, body: JSON.stringify(body) }
  await page.evaluate(`fetch(${JSON.stringify(url)}, ${JSON.stringify(request)}).then(({ ok }) => ok)`)
}

/** Replaces the text of a code editor. `fill` would select only the lines that the editor has rendered. */
export async function replaceText(page: Page, label: string, text: string): Promise<void> {
  await page.getByRole('textbox', { name: label, exact: true }).press('Control+a')
  await page.keyboard.press('Delete')
  await page.keyboard.insertText(text)
}

interface Violation {
  readonly id: string
  readonly help: string
  readonly nodes: readonly { readonly html: string }[]
}

/** Returns what WCAG 2.2 AA forbids, in both themes. */
export async function accessProblems(page: Page, what: string): Promise<string[]> {
  if (!(await page.evaluate<boolean>('"axe" in globalThis'))) {
    await page.evaluate(readFileSync(require.resolve('axe-core/axe.min.js'), 'utf8'))
  }
  const tags = ['wcag2a', 'wcag2aa', 'wcag21a', 'wcag21aa', 'wcag22aa', 'best-practice']
  const light = await runAxe(page, tags)
  await page.emulateMedia({ colorScheme: 'dark' })
  // A page that switches its theme with a script does so in the next frame.
  await page.evaluate('new Promise((resolve) => requestAnimationFrame(() => requestAnimationFrame(resolve)))')
  // Only colours are different.
  const dark = await runAxe(page, ['color-contrast'])
  await page.emulateMedia({ colorScheme: 'light' })
  return [...light, ...dark].map(({ id, help, nodes }) => `${what}: ${id}: ${help} ${nodes[0]!.html.slice(0, 200)}`)
}

async function runAxe(page: Page, rules: readonly string[]): Promise<readonly Violation[]> {
  const { violations, passes } = await page.evaluate<{
    readonly violations: readonly Violation[]
    readonly passes: readonly unknown[]
  }>(`axe.run(document, { runOnly: ${JSON.stringify(rules)}, resultTypes: ['violations'] })`)
  if (passes.length === 0) throw new Error('axe has checked nothing')
  return violations
}
