package dev.sluice.sim.search;

import static dev.sluice.sim.story.Layout.Kind.ANNOUNCE;
import static dev.sluice.sim.story.Layout.Kind.VRRP;
import static dev.sluice.sim.story.Layout.Option.CONNECTION_SYNC;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.announce.provider.ProviderAnswer.Reason;
import dev.sluice.announce.provider.ProviderCall;
import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.ConfigLoader;
import dev.sluice.config.LoadResult;
import dev.sluice.sim.cluster.Machine;
import dev.sluice.sim.cluster.MachineSpec;
import dev.sluice.sim.cluster.Setup;
import dev.sluice.sim.story.Bgp;
import dev.sluice.sim.story.Configurations;
import dev.sluice.sim.story.Fault;
import dev.sluice.sim.story.Fault.Kind;
import dev.sluice.sim.story.Installation;
import dev.sluice.sim.story.Layout;
import dev.sluice.sim.story.Layout.Option;
import dev.sluice.sim.story.Story;
import dev.sluice.sim.story.Time;
import dev.sluice.sim.world.Connection;
import dev.sluice.sim.world.Loss;
import dev.sluice.sim.world.Watcher;
import dev.sluice.sim.world.World;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/** Settings and faults that seeds draw together rarely or never. No excuse counts. */
class RareSettingStoriesTest {
  private static final int A = 0;
  private static final int B = 1;
  private static final int SEEDS = 5;
  private static final double FOR_GOOD = Double.POSITIVE_INFINITY;

  /** All invariants hold, and after {@code from} seconds no client fails. */
  private static void play(Layout layout, int from, Consumer<World> preparation, Fault... faults) {
    List<String> failed = new ArrayList<>();
    var simulator =
        new Simulator(
            preparation.andThen(world ->
                world.watch(
                    new Watcher() {
                      @Override
                      public void lost(Loss loss) {
                        if (loss.fatal() && world.now() > from * Time.SECOND) {
                          failed.add(Time.text(world.now()) + ": " + loss);
                        }
                      }
                    })));
    for (int seed = 1; seed <= SEEDS; seed++) {
      Simulator.Result result =
          simulator.play(Story.of(seed, layout, faults), Simulator.Detail.NOTHING);
      assertThat(failed).as("seed %d", seed).isEmpty();
      assertThat(result.violation()).as("seed %d", seed).isNull();
    }
  }

  /** While a server is drained, {@code maglev} no longer leads to it. */
  @Test
  void aDrainedAnnouncerWaitsWhileItsPeerEntersWithheldConnections() {
    play(
        Layout.of(ANNOUNCE, 2, CONNECTION_SYNC, Option.SLOPPY_TCP, Option.SCHEDULE_ICMP),
        40,
        world -> world.after(42 * Time.SECOND, world.clients()::speakAll),
        Fault.of(Kind.SYNC_SLOW, B, 40, 42),
        Fault.of(Kind.DRAIN, A, 40, FOR_GOOD),
        Fault.of(Kind.DRAIN_SERVER, A, 1, 41.5, 42.5));
  }

  @Test
  void aMasterBelowItsQuorumGivesWayThoughAServerIsLeft() {
    play(
        Layout.of(
            VRRP,
            2,
            CONNECTION_SYNC,
            Option.TRACK_QUORUM,
            Option.QUORUM_OF_TWO,
            Option.SORRY_SERVER),
        40,
        world -> world.after(28 * Time.SECOND, () -> forbidSorryServer(world)),
        Fault.of(Kind.BLIND, A, 0, 10, 45),
        Fault.of(Kind.BLIND, A, 1, 10, 45));
  }

  /** To the judge, a client that gets the sorry server is served. */
  private static void forbidSorryServer(World world) {
    world.watch(
        new Watcher() {
          @Override
          public void forwarded(Connection connection, Machine by) {
            assertThat(connection.server().address())
                .as("seed %d, %s via %s", world.story().seed(), connection, by)
                .isIn(world.layout().servers());
          }
        });
  }

  /** {@code RECOVERY} wants the floating address at the new master. */
  @Test
  void aNewMasterTakesItsFloatingAddressThoughItCannotReadTheHolder() {
    play(
        Layout.of(VRRP, 2, CONNECTION_SYNC, Option.FLOATING_ADDRESS),
        40,
        world ->
            world.provider().refuse(world.machines().get(B), Reason.UNAVAILABLE, ProviderCall.READ),
        Fault.of(Kind.POWER_CUT, A, 20, FOR_GOOD));
  }

  @Test
  void anAnnouncerWithoutIpForwardingLeavesItsClientsToItsPeer() {
    var address = InetAddress.ofLiteral("198.51.100.10");
    var pair =
        new Installation(
            List.of(announcerWithFullNat(A), announcerWithFullNat(B)),
            List.of(new Installation.Target(address, Layout.service(address))),
            List.of(InetAddress.ofLiteral("10.1.0.21")),
            Bgp.USUAL,
            true);
    play(Layout.of(pair), 18, _ -> {}, Fault.of(Kind.FORWARDING_OFF, A, 15, 40));
  }

  private static MachineSpec announcerWithFullNat(int director) {
    String text =
        """
        announce {
          virtual_ipaddress {
            198.51.100.10
          }
          routing_daemon bird
          hold_up 1
        }
        connection_sync {
          key /etc/sluice/sync.key
          peer 10.1.0.1
          peer 10.1.0.2
        }
        virtual_server 198.51.100.10 80 {
          lb_algo rr
          lb_kind FNAT
          protocol TCP
          real_server 10.1.0.21 80 {
          }
        }
        """;
    LoadResult loaded = ConfigLoader.parse("test.conf", text, ConfigEnvironment.simulated());
    assertThat(loaded.losses()).isEmpty();
    var port = new MachineSpec.Port("lan", InetAddress.ofLiteral("10.1.0." + (director + 1)));
    return new MachineSpec(
        Layout.name(director),
        Setup.of(loaded.configuration()),
        List.of(port.source()),
        List.of(Configurations.DEVICE),
        _ -> port);
  }
}
