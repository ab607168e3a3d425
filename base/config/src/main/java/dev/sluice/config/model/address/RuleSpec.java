package dev.sluice.config.model.address;

import org.jspecify.annotations.Nullable;

/**
 * A policy routing rule: one line of {@code virtual_rules} or {@code static_rules}.
 *
 * @param ipVersion 4 or 6
 * @param preference the priority; rules with lower values are evaluated first
 * @param realms the realms as written, or null for none
 * @param protocol the kernel's routing protocol number, which identifies the rule's owner
 * @param tracked false with {@code no_track}, in which case sluice ignores the rule's removal by
 *     others
 * @param trackGroup the {@code track_group} of a static rule, or null for all instances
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
   * The packets that the rule matches. A null component matches every packet.
   *
   * @param not whether the match is inverted
   * @param uidRange the range of user IDs as written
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
   * The incoming and outgoing interfaces to match. A null component matches any interface.
   *
   * @param l3mdev whether the rule uses the table of the VRF to which the packet's interface
   *     belongs
   */
  public record Devices(@Nullable String in, @Nullable String out, boolean l3mdev) {}

  /**
   * The transport protocol and the ports or port ranges to match, as written. A null component
   * matches any value.
   */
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
   * The lookup results that the rule rejects. A null component rejects nothing.
   *
   * @param prefixLength routes with this prefix length or a shorter one are rejected
   * @param interfaceGroup routes through interfaces of this group are rejected
   */
  public record Suppression(@Nullable Long prefixLength, @Nullable String interfaceGroup) {}
}
