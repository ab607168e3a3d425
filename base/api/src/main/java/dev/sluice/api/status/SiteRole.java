package dev.sluice.api.status;

import dev.sluice.api.OpenEnum;

/** What the configuration and the operator have made of this director's site. */
public enum SiteRole implements OpenEnum {
  UP,
  BACKUP,
  DRAINED,
  UNRECOGNIZED
}
