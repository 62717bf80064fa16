/** The pages about schemas. They are loaded together. */
export { SchemaChangesPage } from './changes.tsx'
export { Subjects } from './list.tsx'
export { NewSubject, NewVersion } from './register.tsx'
export { TopicSchemas } from './topic.tsx'
export { SchemaText, SchemaTypes } from './version.tsx'
