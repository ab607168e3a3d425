package dev.sluice.api.status;

import dev.sluice.api.OpenEnum;

/**
 * The administrative state of this director's site (its data center). {@code UP} is the normal
 * state. A {@code BACKUP} site is configured to get clients only when the other sites cannot serve
 * them, and a {@code DRAINED} site was drained by an operator.
 */
public enum SiteRole implements OpenEnum {
  UP,
  BACKUP,
  DRAINED,
  UNRECOGNIZED
}
