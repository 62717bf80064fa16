/** `ottla watch`: prints cluster alerts and posts them to a webhook. */

import { settledWithin } from '@ottla/base'
import { escapeChatText, escapeControls } from '@ottla/base/escape'
import { type Alert, Alerts } from '@ottla/console'
import { CliError, ShutdownSignal } from '@ottla/host/process'
import { NodeClock } from '@ottla/server'
import type { Command } from 'commander'
import { addClusterOptions, type ClusterOptions, withKafka } from '../connection/cluster.ts'
import { parseDurationMs } from '../input/offset-position.ts'
import { formatDuration, print, printNote } from '../output/print.ts'
import { Webhook } from '../output/webhook.ts'

interface WatchOptions extends ClusterOptions {
  readonly webhook?: string
  readonly connect?: string
  readonly after: string
  readonly every: string
}

export function watch(command: Command): void {
  addClusterOptions(command)
    .description('prints an alert when a cluster problem starts and when it is resolved')
    .option(
      '--webhook <url>',
      'also post each alert to this URL as JSON with a "text" field (Slack, Mattermost, Google Chat)',
    )
    .option('--connect <url>', 'also watch the Kafka Connect worker at this REST URL, and its connectors')
    .option('--after <duration>', 'report only problems that persist this long', '30s')
    .option('--every <duration>', 'interval between checks', '10s')
    .addHelpText(
      'after',
      `
Reports stalled or lagging consumers, offline or under-replicated partitions, unreachable brokers or clusters,
failed records and nearly full disks. Runs until Ctrl-C.

Example:
  ottla watch -b kafka-1:9092 --webhook https://hooks.slack.com/services/...`,
    )
    .action(run)
}

async function run(options: WatchOptions): Promise<void> {
  const afterMs = parseDurationMs(options.after)
  const pollIntervalMs = parseDurationMs(options.every)
  const webhook = options.webhook === undefined ? null : createWebhook(options.webhook)
  const clock = new NodeClock()
  const stop = new ShutdownSignal()
  await withKafka(options, async (kafka) => {
    const alerts = new Alerts(kafka, clock, afterMs, options.connect)
    printNote('watching; Ctrl-C ends')
    let isOver = false
    void stop.requested.then(() => {
      isOver = true
    })
    let unchecked: readonly string[] = []
    while (!isOver) {
      const newAlerts = await alerts.poll()
      for (const check of alerts.unchecked) {
        if (!unchecked.includes(check)) printNote(`not checked: ${escapeControls(check)}`)
      }
      unchecked = alerts.unchecked
      for (const alert of newAlerts) {
        print(`${new Date(clock.now()).toISOString()} ${escapeControls(messageOf(alert))}\n`)
      }
      await webhook?.send(newAlerts.map((alert) => ({ ...alert, text: escapeChatText(messageOf(alert)) })))
      await settledWithin(clock, pollIntervalMs, stop.requested)
    }
    alerts.close()
  })
  stop.close()
}

function createWebhook(text: string): Webhook {
  if (/^https?:$/.test(URL.parse(text)?.protocol ?? '')) return new Webhook(text)
  throw new CliError(`"${text}" is not a valid URL for --webhook. It must begin with https://`, { exitCode: 2 })
}

function messageOf({ text, isOver, since }: Alert): string {
  if (!isOver) return `Problem: ${text}`
  return `Resolved after ${formatDuration(Date.now() - since)}: ${text}`
}
