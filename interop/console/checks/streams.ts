// The console shows the steps of a real streams application.
import { Kafka, string, topic } from '@ottla/client'
import { KafkaStreams, StreamsBuilder } from '@ottla/streams'
import { accessProblems, type Page } from '../browser.ts'

export async function readTopology(page: Page, bootstrap: string): Promise<void> {
  await using kafka = new Kafka({ brokers: [bootstrap], logger: 'error' })
  const words = topic('words', { key: string(), value: string() })
  await kafka.admin().topics.create({ name: 'words', partitions: 1 })
  for (const value of ['a', 'long', 'longer']) await kafka.producer().send(words, { key: value, value })
  const builder = new StreamsBuilder()
  builder
    .stream(words)
    .filter((_, word) => word!.length > 1, { name: 'only-long' })
    .forEach(() => {}, { name: 'use-them' })
  const streams = new KafkaStreams(builder.build(), { kafka, applicationId: 'long-words', reportIntervalMs: 1000 })
  const running = streams.run()
  try {
    await page.goto('/groups/long-words/topology')
    // The numbers are: per second, received, dropped, waiting.
    await page.getByRole('row', { name: /^only-long .* 3 0 0$/ }).waitFor()
    await page.getByRole('row', { name: /^use-them after only-long .* 2 0 0$/ }).waitFor()
    const problems = await accessProblems(page, 'a topology')
    if (problems.length > 0) throw new Error(problems.join('; '))
    await page.goto('/groups/long-words/members')
    await page.getByRole('row', { name: / 1 words: 0$/ }).waitFor()
    await page.goto('/groups/long-words/settings')
    await page.getByText('streams.num.standby.replicas').waitFor()
    await page.goto('/groups/long-words/topology')
  } finally {
    await streams.close()
    await running
  }
  await page.getByText('The application is not running').waitFor()
  await page.getByRole('link', { name: 'Rebalances' }).click()
  await page.getByRole('row', { name: / left 0 1 / }).waitFor()
}
