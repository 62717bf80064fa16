/** This package is CommonJS. In a bundle, a direct `import()` of it has only a default export. */
export { defaultProvider } from '@aws-sdk/credential-provider-node'
