package dev.sluice.api.status;

import dev.sluice.api.OpenEnum;

/** What shows that clients are not served. */
public enum SymptomKind implements OpenEnum {
  UNANSWERED,
  UNFINISHED,
  REFUSED,
  RETURNING,
  BEHIND_ROUTER,
  ADDRESS_TAKEN,
  NO_PORT,
  UNRECOGNIZED
}
