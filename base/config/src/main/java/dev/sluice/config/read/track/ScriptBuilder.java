package dev.sluice.config.read.track;

import dev.sluice.config.model.script.ScriptUser;
import dev.sluice.config.table.ScriptCommand;
import dev.sluice.config.text.TextSpan;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** {@code vrrp_script} while it is read. */
public final class ScriptBuilder {
  public final String name;
  public final TextSpan at;
  public @Nullable ScriptCommand command;
  public Duration interval = Duration.ofSeconds(1);
  public @Nullable Duration timeout;
  public int weight;
  public boolean reverse;
  public int rise = 1;
  public int fall = 1;
  public @Nullable ScriptUser user;
  public boolean initFail;
  public boolean used;
  boolean userFaulty;

  ScriptBuilder(String name, TextSpan at) {
    this.name = name;
    this.at = at;
  }
}
