import { json, type Producer, string, type Topic, topic } from 'ottla/client'

export interface Reading {
  readonly sequence: number
  readonly celsius: number
}

const form = { key: string(), value: json<Reading>() }

export const readings: Topic<string, Reading> = topic('readings', form)
/** In the hub, the name says which ship the records are from. */
export const readingsInHub: Topic<string, Reading> = topic('ship.readings', form)

/** The ship keeps a week. Retention deletes whole segments, so they are short. */
export const CONFIGS: Readonly<Record<string, string>> = {
  'retention.ms': String(7 * 86_400_000),
  'segment.ms': String(3_600_000),
}

export async function measure(producer: Producer, sequence: number): Promise<void> {
  await producer.send(readings, { key: 'freezer', value: { sequence, celsius: -20 + Math.sin(sequence / 60) } })
}
