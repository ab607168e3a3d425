package dev.sluice.cli.change;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.RuntimeDir;
import dev.sluice.cli.command.Subcommand;
import dev.sluice.cli.command.Terminal;
import java.util.Map;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;

/** The command that undoes an interrupted drain has to reach the same director. */
class RemoteDrainCallTest {
  private static String loginOptions(String... words) {
    CommandSpec spec = CommandSpec.create();
    RemoteDrainCall.declare(spec);
    var context =
        new Subcommand.Context(
            new Terminal(System.out, System.err, Map.of()),
            RuntimeDir.of("/nonexistent", Map.of()),
            true);
    return RemoteDrainCall.loginOptions(new CommandLine(spec).parseArgs(words), context);
  }

  @Test
  void theOptionsOfTheLoginAreRepeated() {
    assertThat(loginOptions("--remote", "--sudo", "--ssh", "ssh -l admin"))
        .isEqualTo(" --remote --ssh=\"ssh -l admin\" --sudo");
    assertThat(loginOptions()).isEmpty();
  }
}
