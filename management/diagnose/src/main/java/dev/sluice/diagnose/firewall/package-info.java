/**
 * Reads the host's nftables and iptables rules, and finds those that interfere with sluice. The
 * classes only parse the text that {@code nft} and {@code iptables-save} print; they never change a
 * rule. They run on the caller's thread, for {@code sluice doctor} and for the daemon's diagnosis.
 *
 * <ul>
 *   <li>{@link Firewall} lists the rules. {@link ChainWalk} follows a {@link Packet} through them
 *       for all sources at once, and {@link RuleEvaluator} evaluates each rule.
 *   <li>{@link FirewallAudit} applies that walk to the clients of each service, and {@link
 *       AdvertDroppingChain} to VRRP adverts.
 *   <li>{@link FirewallMarkRule} translates marking rules into {@code match} lines, {@link
 *       IneffectiveFirewallRule} finds NAT rules that involve a VIP, and {@link PortBlockingChain}
 *       suggests how to open a TCP port.
 * </ul>
 */
@org.jspecify.annotations.NullMarked
package dev.sluice.diagnose.firewall;
