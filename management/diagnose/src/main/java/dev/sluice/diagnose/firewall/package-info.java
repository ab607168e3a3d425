/**
 * Reads the host's nftables and iptables rules, and finds those that interfere with sluice. The
 * classes only parse the text that {@code nft} and {@code iptables-save} print; they never change a
 * rule. They run on the caller's thread, for {@code sluice doctor} and for the daemon's diagnosis.
 *
 * <ul>
 *   <li>{@link FirewallRuleReader} lists single rules. {@link IneffectiveFirewallRule} finds those
 *       that the eBPF data plane bypasses, {@link FirewallMarkRule} translates marking rules into
 *       {@code match} lines, and {@link SourceNatRule} recognizes masquerading.
 *   <li>{@link NetfilterChain} parses whole chains. {@link AdvertDroppingChain} finds those that
 *       drop VRRP adverts, and {@link PortBlockingChain} those that drop connections to a TCP port.
 * </ul>
 */
@org.jspecify.annotations.NullMarked
package dev.sluice.diagnose.firewall;
