/** Settings that the form has no field for, such as `consumer.override.max.poll.records`. */
import type { Signal } from '@preact/signals'
import type { VNode } from 'preact'
import type { FormField } from '../../../src/api-types.ts'

interface MoreSettingsProps {
  readonly lines: Signal<string>
  /** The worker's validation results for these settings. */
  readonly fields: readonly FormField[]
}

export function MoreSettings({ lines, fields }: MoreSettingsProps): VNode {
  return (
    <div class="line">
      <label for="more-settings">More settings</label>
      <textarea
        id="more-settings"
        class="field data"
        rows={3}
        spellcheck={false}
        aria-invalid={fields.some(({ errors }) => errors.length > 0)}
        aria-describedby="more-settings-about"
        value={lines.value}
        onInput={({ currentTarget }) => {
          lines.value = currentTarget.value
        }}
      />
      <div id="more-settings-about" class="soft">
        One <code>name=value</code> per line.
        {fields.map(({ name, errors, warning }) => (
          <p key={name} class={errors.length > 0 ? 'bad-text' : 'warn-text'}>
            {errors[0] ?? warning}
          </p>
        ))}
      </div>
    </div>
  )
}

/** A line without `=` is a name with an empty value, so the worker warns about it. */
export function parseSettings(lines: string): Readonly<Record<string, string>> {
  const pairs = lines.split('\n').map((line) => line.split(/=(.*)/).map((part) => part.trim()))
  return Object.fromEntries(pairs.flatMap(([name = '', value = '']) => (name === '' ? [] : [[name, value]])))
}
