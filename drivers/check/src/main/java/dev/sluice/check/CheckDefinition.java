package dev.sluice.check;

import dev.sluice.config.model.check.Checker;
import dev.sluice.config.model.script.ScriptUser;
import java.net.InetSocketAddress;
import org.jspecify.annotations.Nullable;

/**
 * Identifies a check by what it does: equal definitions give equal results, so they are tried once
 * for all servers that have them, and a result survives a reload exactly when its definition does.
 *
 * @param script the server and the user of a script, whose command line does not show them; null:
 *     no script
 */
public record CheckDefinition(Checker checker, @Nullable OfScript script) {
  /** The server that a script checks, and the user that it runs as. */
  public record OfScript(InetSocketAddress server, @Nullable ScriptUser user, boolean groups) {}

  static CheckDefinition of(CheckTarget target) {
    if (target.checker() instanceof Checker.Misc) {
      var server = new InetSocketAddress(target.id().address(), target.id().port());
      var script = new OfScript(server, target.scriptUser(), target.supplementaryGroups());
      return new CheckDefinition(target.checker(), script);
    }
    return new CheckDefinition(target.checker(), null);
  }

  /** The address and port that limits apply to; null: none. */
  @Nullable InetSocketAddress target() {
    Checker.Connection to =
        switch (checker) {
          case Checker.Tcp tcp -> tcp.connection();
          case Checker.Http http -> http.connection();
          case Checker.Smtp smtp -> smtp.hosts().getFirst();
          case Checker.Dns dns -> dns.connection();
          case Checker.Udp udp -> udp.connection();
          case Checker.Ping ping -> ping.connection();
          case Checker.Greeting greeting -> greeting.connection();
          case Checker.Agent agent -> agent.connection();
          case Checker.Misc _, Checker.FileValue _ -> null;
        };
    return to == null ? null : new InetSocketAddress(to.address(), to.port());
  }
}
