package dev.sluice.director.change;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.override.ServiceChange;
import dev.sluice.api.override.ServiceChange.Operation;
import dev.sluice.director.port.DirectorEffect;
import dev.sluice.director.port.DirectorInput;
import dev.sluice.director.testing.Blocks;
import dev.sluice.director.testing.TestDirector;
import dev.sluice.sync.SyncSnapshot;
import java.util.List;

/** Steps that the tests of this package share. */
final class Directors {
  static final String SHARES = Blocks.SYNC.replace("key", "share_changes\nkey");

  private Directors() {}

  static ServiceChange real(Operation operation, String real) {
    return ServiceChange.of(operation, null, real);
  }

  /** The servers that are drained or in maintenance, once for each service, as "21:80". */
  static List<String> drained(TestDirector on) {
    return on.view().plan().pools().values().stream()
        .flatMap(service -> service.realServers().stream())
        .filter(server -> server.admin() != null)
        .map(server -> server.address().getAddress()[3] + ":" + server.port())
        .toList();
  }

  static void hear(TestDirector listener, TestDirector speaker) {
    listener.hear(TestDirector.peer(SyncSnapshot.Stage.IN_STEP, speaker.told()));
  }

  /** Until they agree; {@code first} hears the other one first. */
  static void talk(TestDirector first, TestDirector second) {
    for (int i = 0; i < 4; i++) {
      hear(first, second);
      hear(second, first);
      first.pass(1_000);
      second.pass(1_000);
    }
    assertThat(first.told().changes().known()).isEqualTo(second.told().changes().known());
  }

  static TestDirector restarted(TestDirector old, String file) {
    var next = new TestDirector();
    next.give(new DirectorInput.ChangesRestored(old.last(DirectorEffect.StoreOverrides.class)));
    return next.configure(file);
  }
}
