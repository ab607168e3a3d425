package dev.sluice.diagnose.otherdaemons;

import dev.sluice.config.model.global.GlobalDefs;
import org.jspecify.annotations.Nullable;

/**
 * keepalived's command-line options {@code -x} and {@code -A}, which turn on SNMP without a keyword
 * in the configuration file.
 *
 * @param all whether {@code -x} was given, which enables every MIB
 * @param socket the SNMP agent's socket from {@code -A}, or null to use the configured one
 */
public record SnmpOption(boolean all, @Nullable String socket) {
  /** The value for a command line that has neither {@code -x} nor {@code -A}. */
  public static final SnmpOption NONE = new SnmpOption(false, null);

  /** Returns the configured SNMP settings with these options applied on top. */
  public GlobalDefs.Snmp over(GlobalDefs.Snmp written) {
    return new GlobalDefs.Snmp(
        all || written.vrrp(),
        all || written.checker(),
        all || written.rfcV2(),
        all || written.rfcV3(),
        written.traps(),
        socket == null ? written.socket() : socket);
  }
}
