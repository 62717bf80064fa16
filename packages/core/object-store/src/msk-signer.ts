/** AWS's signer for MSK IAM. It is CommonJS, so a direct `import()` of it has only a default export in a bundle. */
export { generateAuthToken, generateAuthTokenFromProfile, generateAuthTokenFromRole } from 'aws-msk-iam-sasl-signer-js'
