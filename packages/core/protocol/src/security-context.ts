/**
 * Only in Ottla: if a DescribeCluster request has this tagged field, the response has it too, with a SecurityContext as
 * JSON. Other brokers ignore the field.
 */
export const SECURITY_CONTEXT_TAG = 20_309
