import { shellQuote } from '@ottla/base/escape'
import type { VNode } from 'preact'
import { useState } from 'preact/hooks'
import { CliEquivalent } from '../components/cli-equivalent.tsx'
import { FailureNotice } from '../components/notice.tsx'
import { callApi } from '../state/api.ts'
import { useSubmit } from '../state/change.ts'
import { navigate, queryParam, withQuery } from '../state/route.ts'
import { parseSettings } from './settings/units.ts'

interface Preset {
  readonly id: string
  readonly label: string
  readonly explanation: string
  readonly settings: Readonly<Record<string, string>>
}

const DAY_MS = 86_400_000

const presets: readonly Preset[] = [
  {
    id: '',
    label: 'Default retention',
    explanation: 'Deletes records after the default period, usually 7 days.',
    settings: {},
  },
  {
    id: 'table',
    label: 'Log compaction',
    explanation: 'Keeps the latest record for each key indefinitely.',
    settings: { 'cleanup.policy': 'compact' },
  },
  {
    id: 'history',
    label: 'Unlimited retention',
    explanation: 'Records never expire.',
    settings: { 'retention.ms': '-1' },
  },
  {
    id: 'short',
    label: 'One-day retention',
    explanation: 'For high-volume, short-lived data.',
    settings: { 'retention.ms': String(DAY_MS) },
  },
]

/** Explicit settings override those of the preset. */
function chosenSettings({ settings }: Preset): { settings: Preset['settings']; problem: string | null } {
  try {
    return { settings: { ...settings, ...parseSettings(queryParam('settings')) }, problem: null }
  } catch (failure) {
    return { settings, problem: (failure as Error).message }
  }
}

/** Returns an input handler that stores the field in the URL. */
function fieldSetter(field: string): (event: { currentTarget: HTMLInputElement | HTMLTextAreaElement }) => void {
  return ({ currentTarget }) => navigate(withQuery({ [field]: currentTarget.value }), true)
}

export function CreateTopic(): VNode {
  const preset = presets.find(({ id }) => id === queryParam('for')) ?? presets[0]!
  const name = queryParam('name')
  const partitions = queryParam('partitions') || '6'
  const replicas = queryParam('replicas')
  const { settings, problem } = chosenSettings(preset)
  const { submit, error } = useSubmit(async () => {
    if (problem !== null) throw new Error(problem)
    await callApi('/api/topics', { method: 'POST', body: { name, partitions, settings, replicas: replicas || null } })
    navigate(`/topics/${encodeURIComponent(name)}`)
  })
  const options = [
    `-p ${shellQuote(partitions)}`,
    ...(replicas === '' ? [] : [`-r ${shellQuote(replicas)}`]),
    ...Object.entries(settings).map(([key, value]) => `-c ${shellQuote(key)}=${shellQuote(value)}`),
  ]
  return (
    <>
      <div class="head">
        <h1>Create a topic</h1>
      </div>
      <form class="form" onSubmit={submit}>
        <NameField name={name} />
        <label class="line">
          Partitions
          <input
            class="field"
            type="number"
            min={1}
            max={10_000}
            required
            defaultValue={partitions}
            onInput={fieldSetter('partitions')}
          />
          <span class="soft">
            Limits how many consumers in a group can read in parallel. You can add partitions later.
          </span>
        </label>
        <fieldset>
          <legend>Retention policy</legend>
          {presets.map(({ id, label, explanation }) => (
            <label key={id} class="option">
              <input type="radio" name="for" value={id} checked={id === preset.id} onInput={fieldSetter('for')} />
              <b>{label}</b>
              <span class="soft">{explanation}</span>
            </label>
          ))}
        </fieldset>
        <AdvancedSettings replicas={replicas} />
        {error.value !== null && <FailureNotice text={error.value} />}
        <p class="bar">
          <button class="button main">Create topic</button>
          <a class="button quiet" href="/topics">
            Cancel
          </a>
        </p>
      </form>
      <CliEquivalent args={`topic create ${shellQuote(name || 'NAME')} ${options.join(' ')}`} />
    </>
  )
}

function NameField({ name }: { readonly name: string }): VNode {
  return (
    <label class="line">
      Name
      <input
        class="field"
        required
        maxLength={249}
        pattern="[a-zA-Z0-9._\-]+"
        autocomplete="off"
        spellcheck={false}
        value={name}
        onInput={fieldSetter('name')}
      />
      <span class={/[^\w.-]/.test(name) ? 'bad-text' : 'soft'}>
        Use only letters, digits, dots, hyphens and underscores.
      </span>
    </label>
  )
}

function AdvancedSettings({ replicas }: { readonly replicas: string }): VNode {
  const [wasOpen] = useState(replicas !== '' || queryParam('settings') !== '')
  return (
    <details open={wasOpen}>
      <summary>More settings</summary>
      <div class="form">
        <label class="line">
          Replication factor
          <input class="field" type="number" min={1} value={replicas} onInput={fieldSetter('replicas')} />
          <span class="soft">Leave empty for the broker default. Cannot exceed the number of brokers.</span>
        </label>
        <label class="line">
          Settings, one per line
          <textarea
            class="field data"
            rows={3}
            spellcheck={false}
            placeholder={'retention.ms=3 days\nmax.message.bytes=5 MB'}
            value={queryParam('settings')}
            onInput={fieldSetter('settings')}
          />
          <span class="soft">
            Durations and sizes accept units. After you create the topic, its page lists all settings.
          </span>
        </label>
      </div>
    </details>
  )
}
