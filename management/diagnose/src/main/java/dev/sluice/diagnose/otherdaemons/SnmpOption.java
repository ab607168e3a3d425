package dev.sluice.diagnose.otherdaemons;

import dev.sluice.config.model.global.GlobalDefs;
import org.jspecify.annotations.Nullable;

/**
 * keepalived's {@code -x} and {@code -A}, with which SNMP needs no keyword.
 *
 * @param all every MIB is shown
 * @param socket the agent's; null: as the configuration says
 */
public record SnmpOption(boolean all, @Nullable String socket) {
  /** Neither was given. */
  public static final SnmpOption NONE = new SnmpOption(false, null);

  /** What is shown with this configuration. */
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
