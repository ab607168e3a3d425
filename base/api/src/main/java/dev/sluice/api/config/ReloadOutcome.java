package dev.sluice.api.config;

import dev.sluice.api.OpenEnum;

/**
 * The result of a reload, an apply or a rollback. {@code IN_FORCE} means that the file was applied,
 * and {@code REFUSED} that the previous configuration stays active. {@code HALFWAY} means that the
 * file was applied only in part, {@code NO_TRIAL} that there was nothing to roll back, and {@code
 * POSSIBLE} that a dry run would have succeeded.
 */
public enum ReloadOutcome implements OpenEnum {
  IN_FORCE,
  REFUSED,
  HALFWAY,
  NO_TRIAL,
  POSSIBLE,
  UNRECOGNIZED
}
