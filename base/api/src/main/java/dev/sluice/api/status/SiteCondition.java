package dev.sluice.api.status;

import dev.sluice.api.OpenEnum;

/**
 * The state of a site, which is the directors and servers of one data center.
 *
 * <p>A site is {@code DRAINED} by an operator's command, {@code UNREACHABLE} if none of its
 * directors responds, and {@code UNKNOWN} if they are too old to report a state. It is {@code
 * BORROWING} while it also uses the servers of other sites, and {@code DOWN} if it cannot serve any
 * address. {@code STANDBY} is a backup site, and a {@code SERVING} site accepts clients. The first
 * constant that applies is reported.
 */
public enum SiteCondition implements OpenEnum {
  DRAINED,
  UNREACHABLE,
  UNKNOWN,
  BORROWING,
  DOWN,
  STANDBY,
  SERVING,
  UNRECOGNIZED
}
