package dev.sluice.api.status;

import dev.sluice.api.OpenEnum;

/**
 * Which host has a floating IP address, according to the cloud provider: this director ({@code
 * HERE}), another host ({@code ELSEWHERE}), or none ({@code UNASSIGNED}). {@code MOVING} means that
 * the provider has not followed VRRP yet, and {@code UNKNOWN} that it has not responded yet.
 */
public enum FloatingState implements OpenEnum {
  HERE,
  ELSEWHERE,
  MOVING,
  UNASSIGNED,
  UNKNOWN,
  UNRECOGNIZED
}
