/**
 * Reads the host's nftables and iptables rules, and finds out what they may do to sluice's packets.
 * The classes never change a rule. They run on the caller's thread, for {@code sluice doctor} and
 * for the daemon's diagnosis. docs/development/firewall.md explains the model.
 *
 * <ul>
 *   <li>{@link Firewall} lists the rules, which two parsers turn into one form, {@link Rule}.
 *   <li>{@link ChainWalk} follows a {@link Packet} through them, for all clients at once.
 *   <li>{@link FirewallAudit} applies that walk to the packets of each service, and {@link
 *       DroppingChain} to the traffic that a director needs.
 *   <li>{@link FirewallMarkRule} translates marking rules into {@code match} lines.
 * </ul>
 */
@org.jspecify.annotations.NullMarked
package dev.sluice.diagnose.firewall;
