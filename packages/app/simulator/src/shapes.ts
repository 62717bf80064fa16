/** The sizes of a cluster, and where its nodes are reached. */
export type Roles = 'broker' | 'controller' | 'broker,controller'

export type Shape = '1' | '3' | '4' | '3+2' | '3+3' | '3+4'

const COMBINED: Roles = 'broker,controller'

/** The roles of the nodes 1, 2 and so on. */
export const SHAPES: Readonly<Record<Shape, readonly Roles[]>> = {
  '1': [COMBINED],
  '3': [COMBINED, COMBINED, COMBINED],
  '4': [COMBINED, COMBINED, COMBINED, 'broker'],
  '3+2': ['controller', 'controller', 'controller', 'broker', 'broker'],
  '3+3': ['controller', 'controller', 'controller', 'broker', 'broker', 'broker'],
  '3+4': ['controller', 'controller', 'controller', 'broker', 'broker', 'broker', 'broker'],
}

export const BROKER_PORT = 9092
export const SASL_PORT = 9094
export const CONTROLLER_PORT = 9093

/** The name of the machine of a node. */
export function hostOf(nodeId: number): string {
  return `node${nodeId}`
}

/** The machines with these roles. */
export function hostsOf(shape: Shape, role: 'broker' | 'controller'): string[] {
  return SHAPES[shape].flatMap((roles, index) => (roles.includes(role) ? [hostOf(index + 1)] : []))
}
