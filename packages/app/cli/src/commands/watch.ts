/** `ottla watch`: prints cluster alerts and posts them to a webhook. */
import { settledWithin } from '@ottla/base'
import { type Alert, Alerts } from '@ottla/console'
import { CliError, ShutdownSignal } from '@ottla/host/process'
import { NodeClock } from '@ottla/server'
import type { Command } from 'commander'
import { type ClusterOptions, withCluster, withKafka } from '../client/cluster.ts'
import { durationOf } from '../client/offset-position.ts'
import { formatDuration, note, print } from '../client/print.ts'
import { Webhook } from '../client/webhook.ts'

interface WatchOptions extends ClusterOptions {
  readonly webhook?: string
  readonly after: string
  readonly every: string
}

export function watch(command: Command): void {
  withCluster(command)
    .description('tells you when a cluster has a problem, and when it is over')
    .option(
      '--webhook <url>',
      'also sends each message to this address, as JSON with "text" (Slack, Mattermost, Google Chat)',
    )
    .option('--after <duration>', 'tells only problems that stay for this time', '30s')
    .option('--every <duration>', 'time between two looks at the cluster', '10s')
    .addHelpText(
      'after',
      `
It tells when consumers stop or fall behind, partitions are offline or under-replicated, a broker or the whole cluster does not
respond, records fail, and a disk is nearly full. It runs until Ctrl-C.

Example:
  ottla watch -b kafka-1:9092 --webhook https://hooks.slack.com/services/...`,
    )
    .action(run)
}

async function run(options: WatchOptions): Promise<void> {
  const afterMs = durationOf(options.after)
  const pollIntervalMs = durationOf(options.every)
  const webhook = options.webhook === undefined ? null : webhookOf(options.webhook)
  const clock = new NodeClock()
  const stop = new ShutdownSignal()
  await withKafka(options, async (kafka) => {
    const alerts = new Alerts(kafka, clock, afterMs)
    note('watching; Ctrl-C ends')
    let isOver = false
    void stop.requested.then(() => {
      isOver = true
    })
    let unchecked: readonly string[] = []
    while (!isOver) {
      const newAlerts = await alerts.poll()
      for (const check of alerts.unchecked) if (!unchecked.includes(check)) note(`not checked: ${check}`)
      unchecked = alerts.unchecked
      for (const alert of newAlerts) print(`${new Date(clock.now()).toISOString()} ${messageOf(alert)}\n`)
      await webhook?.send(newAlerts.map((alert) => ({ ...alert, text: messageOf(alert) })))
      await settledWithin(clock, pollIntervalMs, stop.requested)
    }
    alerts.close()
  })
  stop.close()
}

function webhookOf(text: string): Webhook {
  if (/^https?:$/.test(URL.parse(text)?.protocol ?? '')) return new Webhook(text)
  throw new CliError(`"${text}" is not a valid URL for --webhook. It must begin with https://`, { exitCode: 2 })
}

function messageOf({ text, isOver, since }: Alert): string {
  if (!isOver) return `Problem: ${text}`
  return `Over after ${formatDuration(Date.now() - since)}: ${text}`
}
