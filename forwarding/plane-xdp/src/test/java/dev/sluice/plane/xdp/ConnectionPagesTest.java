package dev.sluice.plane.xdp;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.lvs.DataPlane.Connection;
import dev.sluice.lvs.DataPlane.Page;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.Features;
import dev.sluice.lvs.ServiceTable.Persistence;
import dev.sluice.lvs.ServiceTable.Scheduling;
import dev.sluice.plane.xdp.Rig.Hook;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Connections by the page: half open ones, living ones, and what persistence remembers. */
@Tag("xdp")
class ConnectionPagesTest {
  private static final int CLIENTS = 200;
  private static final int PORTS = 10;

  private static List<Connection> pages(Rig rig, boolean templates) {
    List<Connection> all = new ArrayList<>();
    for (long at = 0; at >= 0; ) {
      Page page = rig.plane.connections(at, templates);
      assertThat(page.connections()).hasSizeLessThanOrEqualTo(1000);
      all.addAll(page.connections());
      at = page.next();
    }
    return all;
  }

  @Test
  void eachIsOnOnePage() {
    try (Rig rig = Rig.open()) {
      rig.apply(
          new ServiceTable(
              List.of(
                  new ServiceTable.Service(
                      Rig.WEB,
                      Scheduling.of("rr"),
                      new Persistence(300, 32),
                      Features.NONE,
                      Rig.reals(1, 1)))));
      assertThat(pages(rig, false)).isEmpty();
      for (int client = 1; client <= CLIENTS; client++) {
        for (int port = 1; port <= PORTS; port++) {
          Frame frame = Frame.tcp().from("198.51.100." + client, port);
          var _ = rig.send(Hook.XDP, frame.flags(Frame.SYN));
          if (port % 2 == 0) {
            var _ = rig.send(Hook.XDP, frame.flags(Frame.ACK));
          }
        }
      }
      List<Connection> all = pages(rig, false);
      // More than a page; of those half open, a full corner of their table has lost some.
      assertThat(all).hasSizeGreaterThan(1500).doesNotHaveDuplicates();
      assertThat(new HashSet<>(all))
          .isEqualTo(new HashSet<>(rig.plane.connections(Integer.MAX_VALUE)));
      assertThat(pages(rig, true))
          .hasSize(CLIENTS)
          .allMatch(c -> c.clientPort() == 0)
          .allMatch(all::contains);
    }
  }
}
