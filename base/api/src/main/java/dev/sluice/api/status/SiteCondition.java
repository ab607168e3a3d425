package dev.sluice.api.status;

import dev.sluice.api.OpenEnum;

/** The state of a site; {@link SiteReport.Line} has the meanings. */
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
