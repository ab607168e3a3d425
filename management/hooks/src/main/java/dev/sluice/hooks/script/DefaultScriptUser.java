package dev.sluice.hooks.script;

import dev.sluice.config.model.global.GlobalDefs;
import dev.sluice.config.model.script.ScriptUser;
import dev.sluice.linux.Capabilities;
import dev.sluice.linux.Capability;
import dev.sluice.linux.UnixAccounts;
import org.jspecify.annotations.Nullable;

/**
 * Determines the user that runs a script whose configuration names no user, by keepalived's rules.
 */
public final class DefaultScriptUser {
  /** The account that keepalived uses for scripts by default, if it exists. */
  private static final String DEFAULT_USER = "keepalived_script";

  private DefaultScriptUser() {}

  /**
   * Returns {@code script_user} if it is set, and otherwise {@code keepalived_script} if that user
   * exists. Returns null for the daemon's own user, which is also the fallback of an unprivileged
   * daemon that cannot switch users. This method queries the host's name service.
   */
  public static @Nullable ScriptUser defaultUser(GlobalDefs global) {
    if (global.scripts().user() != null) {
      return global.scripts().user();
    }
    boolean unprivileged = UnixAccounts.effectiveUid() != 0 && !Capabilities.has(Capability.SETUID);
    return !unprivileged && UnixAccounts.user(DEFAULT_USER).isPresent()
        ? new ScriptUser(DEFAULT_USER, null)
        : null;
  }
}
