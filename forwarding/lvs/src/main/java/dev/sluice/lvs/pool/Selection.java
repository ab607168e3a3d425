package dev.sluice.lvs.pool;

/** How a rule that compares all servers of a pool treats one of them. */
enum Selection {
  /** The server's health checks and its administrative state decide. */
  AS_CHECKED,
  /**
   * {@link KubernetesNodeRule} gives the server its configured weight, regardless of its checks.
   */
  CHOSEN,
  /** {@link KubernetesNodeRule} lets the server keep its connections, but gives it no new ones. */
  AVOIDED,
  /** {@link LastResortRule} gives the server its configured weight, although it is drained. */
  LAST_RESORT
}
