package dev.sluice.linux.netlink;

import static dev.sluice.linux.netlink.InterfaceAddress.PROTOCOL_SLUICE;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.linux.netlink.AddressMarks.Location;
import java.net.InetAddress;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class AddressMarksTest {

  private static final InetAddress VIP = InetAddress.ofLiteral("192.0.2.10");
  private static final InterfaceAddress REQUEST =
      new InterfaceAddress(2, VIP, 24, null, null, 0, 0, PROTOCOL_SLUICE, null, 10, 10, 0);

  private static final Location HERE = new Location(2, VIP, 24);

  private final AtomicLong clock = new AtomicLong();
  private final AddressMarks marks = new AddressMarks(clock::get);

  @BeforeEach
  void addTheAddress() {
    marks.start(Map.of());
    marks.onRequest(REQUEST, true);
  }

  @Test
  void theNextDaemonKnowsAnAddressUntilSomebodyElseAddsItAgain() {
    assertThat(marks.protocol(HERE, 0, 500)).isEqualTo(PROTOCOL_SLUICE);
    var next = new AddressMarks(clock::get);
    next.start(marks.takeChanges().orElseThrow());

    assertThat(next.protocol(HERE, 0, 500)).isEqualTo(PROTOCOL_SLUICE);
    assertThat(next.protocol(new Location(3, VIP, 24), 0, 500)).isZero();
    assertThat(next.protocol(HERE, 0, 900)).isZero();
  }

  @Test
  void anAddressThatSluiceHasDeletedMayBecomeTheHostsOwn() {
    int _ = marks.protocol(HERE, 0, 500);
    marks.onRequest(REQUEST, false);

    assertThat(marks.protocol(HERE, 0, 500)).as("a failed deletion").isEqualTo(PROTOCOL_SLUICE);
    assertThat(marks.protocol(HERE, 0, 900)).isZero();
  }

  @Test
  void theHostsOwnAddressWithAnotherPrefixStaysItsOwn() {
    assertThat(marks.protocol(new Location(2, VIP, 16), 0, 100)).isZero();
  }

  @Test
  void anAddressWhoseLeaseHasEndedMayBecomeTheHostsOwn() {
    int _ = marks.protocol(HERE, 0, 500);
    clock.set(10_000_000_000L);

    assertThat(marks.protocol(HERE, 0, 1_500)).isZero();
  }

  @Test
  void aKernelWithItsOwnMarksIsBelieved() {
    assertThat(marks.protocol(HERE, PROTOCOL_SLUICE, 500)).isEqualTo(PROTOCOL_SLUICE);

    assertThat(marks.protocol(HERE, 0, 900)).isZero();
    assertThat(marks.takeChanges()).isEmpty();
  }
}
