package dev.sluice.hooks.script;

import dev.sluice.config.model.global.GlobalDefs;
import dev.sluice.config.model.script.ScriptUser;
import dev.sluice.linux.Accounts;
import dev.sluice.linux.Capabilities;
import dev.sluice.linux.Capability;
import org.jspecify.annotations.Nullable;

/** The user of scripts that name none. */
public final class ScriptUsers {
  /** keepalived's name for a user that exists only for scripts. */
  private static final String STANDARD = "keepalived_script";

  private ScriptUsers() {}

  /**
   * {@code script_user}, else {@code keepalived_script} where the machine has it; null: our own
   * user, as always for the daemon of an ordinary user, which cannot change it. Asks the machine's
   * name service.
   */
  public static @Nullable ScriptUser standard(GlobalDefs global) {
    if (global.scripts().user() != null) {
      return global.scripts().user();
    }
    boolean ordinary = Accounts.effectiveUid() != 0 && !Capabilities.has(Capability.SETUID);
    return !ordinary && Accounts.user(STANDARD).isPresent() ? new ScriptUser(STANDARD, null) : null;
  }
}
