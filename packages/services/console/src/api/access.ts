/** Routes for users and ACLs. */

import { type Acl, KafkaError } from '@ottla/client'
import { jsonObject, validateInput } from '@ottla/http'
import { aclKey, planUserDeletion } from '@ottla/platform'
import { checkAcl, checkUserName } from '@ottla/platform/access-names'
import * as v from 'valibot'
import { AclBody, formatAcl } from '../access/acl.ts'
import { type AccessRequest, explainAccess, explainDecision } from '../access/decide.ts'
import { topicAccess } from '../access/topic.ts'
import type { AccessResponse, AclList, TopicAccess, UserList } from '../api-types.ts'
import { ApiError, type Call, type Preview, type Route, throwInvalid } from '../http/route.ts'
import { completeChange } from './topics.ts'

const NewAcls = jsonObject({ acls: v.array(AclBody) })
const nonEmptyString = v.pipe(v.string(), v.nonEmpty('must not be empty'))
const NewUser = jsonObject({ name: nonEmptyString, password: nonEmptyString, exists: v.nullish(v.boolean()) })

export const accessRoutes: readonly Route[] = [
  {
    method: 'GET',
    path: '/api/acls',
    permission: 'read',
    summary: 'All ACLs',
    responseType: 'AclList',
    run: async (call): Promise<AclList> => ({ acls: await listAcls(call) }),
  },
  {
    method: 'POST',
    path: '/api/acls',
    permission: 'administer',
    summary: 'Creates ACLs. `acls` has the same format as in the GET response',
    responseType: 'Done',
    body: NewAcls,
    run: async (call) => {
      const { acls } = validateInput(NewAcls, call.body)
      for (const acl of acls) checkAcl(acl, throwInvalid)
      await call.kafka.admin().acls.create(acls)
      return await completeChange(call, 'permissions added', { acls: acls.map(formatAcl).join(', ') })
    },
  },
  {
    method: 'DELETE',
    path: '/api/acls',
    permission: 'administer',
    summary: 'Deletes one ACL. The body is an entry from the ACL list',
    responseType: 'Done',
    body: AclBody,
    plan: planAclDeletion,
    run: async (call) => {
      const acl = validateInput(AclBody, call.body)
      await call.kafka.admin().acls.delete(acl)
      return await completeChange(call, 'permission deleted', { acl: formatAcl(acl) })
    },
  },
  {
    method: 'GET',
    path: '/api/acls/check',
    permission: 'read',
    summary: 'Whether an operation is authorized, and the deciding ACL',
    query: {
      principal: 'for example User:alice',
      operation: 'read, write, create and so on',
      resource: 'topic, group, cluster or transactional-id',
      name: 'the name of the topic, group or transactional id. The name of the cluster is kafka-cluster',
      host: 'the address of the client. Default: any address',
    },
    responseType: 'AccessResponse',
    run: checkAccess,
  },
  {
    method: 'GET',
    path: '/api/topics/{topic}/access',
    permission: 'read',
    summary: 'The effective permissions on a topic, and the deciding ACLs',
    responseType: 'TopicAccess',
    run: async (call): Promise<TopicAccess> => topicAccess(await listAcls(call), call.authorizer, call.path['topic']!),
  },
  {
    method: 'GET',
    path: '/api/users',
    permission: 'read',
    summary: 'The users with SCRAM passwords',
    responseType: 'UserList',
    run: async ({ kafka, signal }): Promise<UserList> => {
      const users = await kafka.admin().users.list({ signal })
      return {
        users: users.map(({ name, credentials }) => ({
          name,
          mechanisms: credentials.map(({ mechanism }) => mechanism.toUpperCase()),
        })),
      }
    },
  },
  {
    method: 'POST',
    path: '/api/users',
    permission: 'administer',
    summary:
      'Adds the user `name` with `password`, or changes the password. With `exists: false` it only adds, and with `exists: true` it only changes',
    responseType: 'Done',
    body: NewUser,
    run: async (call) => {
      const { name, password, exists } = validateInput(NewUser, call.body)
      const { users } = call.kafka.admin()
      const old = (await users.list()).find((user) => user.name === name)?.credentials ?? []
      if (exists === false && old.length > 0) throw new ApiError(409, 'ALREADY_EXISTS', `user "${name}" already exists`)
      if (old.length === 0) checkUserName(name, throwInvalid)
      if (exists && old.length === 0) throw new ApiError(404, 'RESOURCE_NOT_FOUND', `user "${name}" does not exist`)
      // Clients choose the mechanism, so the old password must not stay valid for one of them.
      const mechanisms = new Set([...old.map(({ mechanism }) => mechanism), 'scram-sha-512' as const])
      for (const mechanism of mechanisms) await users.setPassword(name, { password, mechanism })
      return await completeChange(call, 'password set', { name })
    },
  },
  {
    method: 'DELETE',
    path: '/api/users/{user}',
    permission: 'administer',
    summary: 'Deletes all SCRAM credentials of a user. ACLs are kept',
    responseType: 'Done',
    plan: async ({ kafka, path, user }) => {
      const plan = await planUserDeletion(kafka, path['user']!)
      const own = user === `User:${path['user']!}` ? ['You are logged in as this user.'] : []
      return { ...plan, warnings: [...plan.warnings, ...own] }
    },
    run: async (call) => {
      const name = call.path['user']!
      const { users } = call.kafka.admin()
      const found = (await users.list()).find((user) => user.name === name)
      if (found === undefined) throw new ApiError(404, 'RESOURCE_NOT_FOUND', `user "${name}" does not exist`)
      for (const { mechanism } of found.credentials) await users.delete(name, mechanism)
      return await completeChange(call, 'user deleted', { name })
    },
  },
]

async function planAclDeletion(call: Call): Promise<Preview> {
  const acl = validateInput(AclBody, call.body)
  const all = (await listAcls(call)) ?? []
  const others = all.filter((other) => aclKey(other) !== aclKey(acl))
  if (others.length === all.length) return { warnings: ['The ACL no longer exists.'] }
  const { resource, name, pattern, operation } = acl
  const isOneRequest = pattern === 'literal' && name !== '*' && operation !== 'all'
  const isAllowed = isOneRequest && explainDecision(others, call.authorizer, acl).rule?.permission === 'allow'
  const mayOpen =
    call.authorizer?.allowsWithoutAcl !== false &&
    !others.some((other) => other.resource === resource && other.name === name && other.pattern === pattern)
  const risk = 'It is the last ACL for this name. With allow.everyone.if.no.acl.found=true, everyone may gain access.'
  const effects = [`Deletes the ACL.${isAllowed ? ' Other ACLs still allow this.' : ''}`]
  return { effects, warnings: mayOpen ? [risk] : [], basis: [isAllowed, mayOpen] }
}

/** null if the cluster has no authorizer, so that everybody may do everything. */
async function listAcls({ kafka, signal }: Pick<Call, 'kafka' | 'signal'>): Promise<Acl[] | null> {
  try {
    return await kafka.admin().acls.list({}, { signal })
  } catch (error) {
    if (error instanceof KafkaError && error.code === 'SECURITY_DISABLED') return null
    throw error
  }
}

async function checkAccess(call: Call): Promise<AccessResponse> {
  const { query, authorizer } = call
  const { principal, operation, resource, name } = validateInput(AclBody, Object.fromEntries(query))
  checkUserName(principal.slice(principal.indexOf(':') + 1), throwInvalid)
  const accessRequest: AccessRequest = { principal, operation, resource, name, host: query.get('host') }
  const acls = await listAcls(call)
  const knowsSuperUsers = authorizer !== null
  if (acls === null) return { isAllowed: true, reason: 'no authorizer', rule: null, exceptions: [], knowsSuperUsers }
  return { ...explainAccess(acls, authorizer, accessRequest), knowsSuperUsers }
}
