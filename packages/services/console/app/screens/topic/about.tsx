/** The owner, the description and the tags of a topic. */
import type { VNode } from 'preact'
import type { Catalog } from '../../../src/team-types.ts'
import { Action } from '../../components/action.tsx'
import { callApi } from '../../state/api.ts'
import { useLive } from '../../state/live.ts'

export function About({ name }: { readonly name: string }): VNode {
  const { data, error } = useLive<Catalog>('/api/catalog')
  const problem = data?.problem ?? (data === null ? error : null)
  if (problem !== null) return <p class="about dim">Could not load the owner and tags. {problem}</p>
  if (data === null) return <p class="about" />
  const { owner = '', description = '', tags = [] } = data.entries.find(({ topic }) => topic === name) ?? {}
  const save = async (fields: FormData): Promise<void> => {
    const body = { ...Object.fromEntries(fields), tags: (fields.get('tags') as string).split(/[\s,]+/).filter(Boolean) }
    await callApi(`/api/topics/${encodeURIComponent(name)}/catalog`, { method: 'POST', body })
  }
  return (
    <div class="about">
      {description !== '' && <p>{description}</p>}
      {owner === '' ? (
        <span class="dim">No owner</span>
      ) : (
        <span>
          Owner:{' '}
          <a class="link" href={searchHref(owner)}>
            {owner}
          </a>
        </span>
      )}
      {tags.map((tag) => (
        <a key={tag} class="topic-tag" href={searchHref(tag)}>
          {tag}
        </a>
      ))}
      <Action label="Edit description" kind="small quiet" title={`About ${name}`} run={save}>
        <label class="line">
          Owner
          <input class="field" name="owner" defaultValue={owner} />
        </label>
        <label class="line">
          Description
          <textarea class="field" name="description" rows={4} defaultValue={description} />
        </label>
        <label class="line">
          Tags, separated by spaces
          <input class="field" name="tags" spellcheck={false} defaultValue={tags.join(' ')} />
        </label>
        <p class="soft">The next apply overwrites any of these fields that ottla.yaml defines.</p>
      </Action>
    </div>
  )
}

function searchHref(text: string): string {
  return `/topics?filter=${encodeURIComponent(text)}`
}
