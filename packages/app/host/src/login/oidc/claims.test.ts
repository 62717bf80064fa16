import { oidcSettingsOf } from '@ottla/server'
import { expect, it } from 'vitest'
import { displayNameOf, roleOf } from './claims.ts'

function rolesOf(settings: Record<string, string>) {
  const required = { issuer: 'https://login.example', 'client.id': 'console', 'public.url': 'https://console.example' }
  return oidcSettingsOf(new Map(Object.entries({ ...required, ...settings })), '')!.roles!
}

it.for<[string, Record<string, string>, Record<string, unknown>, string | null]>([
  ['the highest role', { 'role.viewer': 'dev', 'role.admin': 'ops, sre' }, { groups: ['dev', 'sre'] }, 'admin'],
  ['no role for other groups', { 'role.viewer': 'dev' }, { groups: ['Dev', 'developers', '*'] }, null],
  ['no role without the claim', { 'role.viewer': 'dev' }, {}, null],
  ['the role for everyone', { 'role.viewer': '*', 'role.admin': 'ops' }, {}, 'viewer'],
  ['a single group', { 'role.editor': 'dev' }, { groups: 'dev' }, 'editor'],
  ['a nested claim', { 'groups.claim': 'realm.roles', 'role.editor': 'dev' }, { realm: { roles: ['dev'] } }, 'editor'],
  ['a claim with dots', { 'groups.claim': 'a.example/g', 'role.editor': 'dev' }, { 'a.example/g': ['dev'] }, 'editor'],
  ['a quoted name', { 'role.admin': 'x, "cn=ops,dc=corp"' }, { groups: ['cn=ops,dc=corp'] }, 'admin'],
  ['no role for part of a quoted name', { 'role.admin': '"cn=ops,dc=corp"' }, { groups: ['dc=corp'] }, null],
])('finds %s', ([, settings, claims, role]) => {
  expect(roleOf(rolesOf(settings), claims)).toBe(role)
})

it('rejects role settings that name no group, instead of disabling roles', () => {
  expect(() => rolesOf({ 'role.admin': '' })).toThrow('no group has a role')
  expect(() => rolesOf({ 'groups.claim': 'roles' })).toThrow('no group has a role')
})

it('prefers the full name, and removes control characters', () => {
  expect(displayNameOf({ sub: '1', email: 'a@example.com', name: 'Ada\nLovelace' })).toBe('Ada Lovelace')
  expect(displayNameOf({ sub: '1', email: 'a@example.com', name: ' ' })).toBe('a@example.com')
  expect(displayNameOf({ sub: '1' })).toBeUndefined()
})
