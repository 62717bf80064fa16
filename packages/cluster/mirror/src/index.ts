export { BrokerMirrors } from './broker-mirrors.ts'
export type { MirrorWorld } from './world.ts'
