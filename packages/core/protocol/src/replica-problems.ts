/**
 * An Ottla extension of DescribeLogDirs: tagged fields of a partition that describe a problem of this replica, as UTF-8
 * text. They are absent from a healthy replica, and other clients ignore them.
 */
export const DAMAGE_TAG = 20_311
export const TIERING_PROBLEM_TAG = 20_312
/** In a directory of the response, without data: its broker refuses new producer ids. */
export const PRODUCER_LIMIT_TAG = 20_324
