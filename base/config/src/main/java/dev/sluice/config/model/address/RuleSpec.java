package dev.sluice.config.model.address;

import org.jspecify.annotations.Nullable;

/**
 * A line of {@code virtual_rules} or {@code static_rules}.
 *
 * @param ipVersion 4 or 6
 * @param preference lower is asked first
 * @param realms as written; null: none
 * @param protocol the kernel's number of the rule's owner
 * @param tracked false with {@code no_track}: its removal by others is ignored
 * @param trackGroup of a static rule; null: all instances
 */
public record RuleSpec(
    int ipVersion,
    long preference,
    Selector selector,
    Action action,
    Suppression suppression,
    @Nullable String realms,
    int protocol,
    boolean tracked,
    @Nullable String trackGroup) {

  /**
   * Which packets the rule is for; null: not compared.
   *
   * @param not all packets but these
   * @param uidRange as written
   */
  public record Selector(
      boolean not,
      @Nullable Prefix from,
      @Nullable Prefix to,
      @Nullable Integer tos,
      @Nullable Mark mark,
      Devices devices,
      Ports ports,
      @Nullable Long tunnelId,
      @Nullable String uidRange) {}

  /**
   * A firewall mark.
   *
   * @param mask null: all bits count
   */
  public record Mark(long value, @Nullable Long mask) {}

  /**
   * Where packets come in and leave; null: not compared.
   *
   * @param l3mdev the VRF of the packet's interface decides, by its table
   */
  public record Devices(@Nullable String in, @Nullable String out, boolean l3mdev) {}

  /** A transport protocol and its ports or ranges, as written; null: not compared. */
  public record Ports(
      @Nullable String protocol, @Nullable String source, @Nullable String destination) {}

  /** The action for a matching packet. */
  public sealed interface Action {
    /** Uses a table. */
    record Table(int number) implements Action {}

    /** Goes on with a later rule. */
    record Goto(long preference) implements Action {}

    /** {@code nop}, {@code blackhole}, {@code unreachable}, {@code prohibit}. */
    record Plain(String word) implements Action {}
  }

  /**
   * Routes of the table that do not count; null: all do.
   *
   * @param prefixLength of this length and shorter
   * @param interfaceGroup over interfaces of this group
   */
  public record Suppression(@Nullable Long prefixLength, @Nullable String interfaceGroup) {}
}
