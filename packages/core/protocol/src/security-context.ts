/**
 * Only in Ottla: if a DescribeCluster request has this tagged field, the response has it too, with a SecurityContext as
 * JSON. Other brokers ignore the field.
 */
export const SECURITY_CONTEXT_TAG = 20_309

/**
 * Only in Ottla: empty on a DescribeCluster request. If the caller has DESCRIBE on the cluster, the response has one
 * byte, which is 0 if the caller may also describe every existing topic, and 1 otherwise.
 */
export const HIDDEN_TOPICS_TAG = 20_331
