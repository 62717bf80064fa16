/** For your own connectors. docs/connectors.md explains how to write one. */
export {
  boolean,
  className,
  double,
  int,
  list,
  long,
  password,
  RetriableError,
  sinkConnector,
  sourceConnector,
  text,
} from '@ottla/connect'
