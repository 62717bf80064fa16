/** Edits all settings of a connector at once, because some are valid only together. */
import type { VNode } from 'preact'
import type { Setting } from '../../../src/api-types.ts'
import { Action } from '../../components/action.tsx'
import type { PlannedChange } from '../../state/change.ts'

interface ConfigurationProps {
  readonly settings: readonly Setting[]
  readonly preview: (body: object) => Promise<PlannedChange>
}

export function EditConfiguration({ settings, preview }: ConfigurationProps): VNode {
  const own = settings.filter(({ origin, isSecret, isReadOnly }) => origin === 'connector' && !isSecret && !isReadOnly)
  const shown = Object.fromEntries(own.map(({ name, value }) => [name, value]))
  // Only the differences are sent, so hidden secrets and a colleague's changes of other settings remain.
  const plan = (fields: FormData): Promise<PlannedChange> | null => {
    const edited = JSON.parse(fields.get('configuration') as string) as Record<string, unknown> | null
    if (edited?.constructor !== Object) throw new Error('The configuration must be a JSON object.')
    const set = Object.entries(edited)
      .filter(([name, value]) => value !== shown[name])
      .map(([name, value]) => [name, typeof value === 'string' ? value : JSON.stringify(value)] as const)
    const reset = Object.keys(shown).filter((name) => !Object.hasOwn(edited, name))
    return set.length + reset.length === 0 ? null : preview({ set: Object.fromEntries(set), reset })
  }
  return (
    <Action label="Reconfigure" kind="end" title="Edit the configuration" permission="administer" plan={plan}>
      <label class="line">
        Configuration as JSON
        <textarea
          class="field data"
          name="configuration"
          rows={12}
          spellcheck={false}
          defaultValue={JSON.stringify(shown, null, 2)}
        />
        <span class="soft">Secrets are hidden. They stay as they are, unless you add them here.</span>
      </label>
    </Action>
  )
}
