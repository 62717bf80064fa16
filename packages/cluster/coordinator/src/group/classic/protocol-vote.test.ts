import { describe, expect, it } from 'vitest'
import { ClassicMember, EMPTY_BYTES } from './member.ts'
import { selectProtocol } from './protocol-vote.ts'

function members(...matchesProtocols: string[][]): ClassicMember[] {
  return matchesProtocols.map(
    (names, i) =>
      new ClassicMember({
        memberId: `m${i}`,
        groupInstanceId: null,
        clientId: '',
        clientHost: '',
        protocolType: 'consumer',
        rebalanceTimeoutMs: 0,
        sessionTimeoutMs: 0,
        protocols: names.map((name) => ({ name, metadata: EMPTY_BYTES })),
        assignment: EMPTY_BYTES,
      }),
  )
}

describe('selectProtocol', () => {
  it('picks the favourite of most members among the protocols that all support', () => {
    expect(selectProtocol(members(['range', 'sticky'], ['sticky', 'range'], ['sticky', 'range']))).toBe('sticky')
    expect(selectProtocol(members(['range', 'sticky'], ['sticky', 'other'], ['other', 'sticky']))).toBe('sticky')
    expect(selectProtocol(members(['only']))).toBe('only')
  })

  it('returns null if there is no common protocol', () => {
    expect(selectProtocol(members(['range'], ['sticky']))).toBeNull()
    expect(selectProtocol([])).toBeNull()
  })

  it('counts a protocol once if a member lists it twice', () => {
    expect(selectProtocol(members(['range', 'range', 'sticky'], ['sticky']))).toBe('sticky')
  })

  it('decides a tie independent of the order in which members joined', () => {
    const one = selectProtocol(members(['range', 'roundrobin'], ['roundrobin', 'range']))
    const other = selectProtocol(members(['roundrobin', 'range'], ['range', 'roundrobin']))
    expect(one).toBe(other)
  })
})
