package dev.sluice.vrrp.driver;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.vrrp.Authentication;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.vrrp.VrrpCounter;
import dev.sluice.vrrp.codec.AdvertDecoder;
import dev.sluice.vrrp.codec.AdvertEncoder;
import dev.sluice.vrrp.codec.AdvertValidator;
import dev.sluice.vrrp.codec.ChecksumStyle;
import dev.sluice.vrrp.driver.TestRouter.Conf;
import java.lang.foreign.MemorySegment;
import java.net.InetAddress;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** The adverts of a killed master's successor, as its peer judges them. */
class InstanceWireStateTest {
  private static final InetAddress OURS = InetAddress.ofLiteral("10.77.0.1");
  private static final InetAddress THEIRS = InetAddress.ofLiteral("10.77.0.2");

  private static InstanceWireState wire(VrrpInstance config, InetAddress local) {
    InstanceWireState wire = new InstanceWireState(config);
    wire.rebuild(local, 1, 1500);
    return wire;
  }

  /** Null: the advert is accepted, and its addresses are ours. */
  private static @Nullable VrrpCounter judge(InstanceWireState sender, InstanceWireState peer) {
    MemorySegment packet = MemorySegment.ofArray(new byte[AdvertEncoder.MAX_PACKET]);
    int length =
        sender.outgoing().getFirst().packet().write(150, sender.nextIdentification(), null, packet);
    AdvertDecoder decoder = new AdvertDecoder();
    assertThat(decoder.load4(packet, length)).isTrue();
    AdvertValidator check =
        new AdvertValidator(decoder, Objects.requireNonNull(peer.expected()), true, 0);
    VrrpCounter refused = check.dropReason();
    return refused == null && check.addressesDiffer() ? VrrpCounter.ADDRESS_LIST : refused;
  }

  @Test
  void itsSequenceNumbersAreNoReplays() {
    VrrpInstance config =
        Conf.of(150).version(2).authentication(new Authentication.Ah("s3cret12")).build();
    InstanceWireState killed = wire(config, OURS);
    InstanceWireState peer = wire(config, THEIRS);
    assertThat(judge(killed, peer)).isNull();
    long noted = killed.resumeState();
    assertThat(judge(killed, peer)).isNull();
    assertThat(judge(wire(config, OURS), peer)).isEqualTo(VrrpCounter.AUTH_FAILURE);
    InstanceWireState next = wire(config, OURS);
    next.resumeFrom(noted);
    assertThat(judge(next, peer)).isNull();
  }

  /** keepalived counts it twice, and refuses adverts with another number of addresses. */
  @Test
  void anAddressWrittenTwiceStandsInAdvertsTwice() {
    InstanceWireState twice = wire(Conf.of(150).repeated("10.77.0.100").build(), OURS);
    VrrpInstance listed = Conf.of(150).vips("10.77.0.100", "10.77.0.100").build();
    assertThat(judge(twice, wire(listed, THEIRS))).isNull();
  }

  @Test
  void aLearnedChecksumStays() {
    InstanceWireState killed = wire(Conf.of(150).peer("10.77.0.2").build(), OURS);
    assertThat(killed.resumeState()).isZero();
    killed.switchChecksumStyle(ChecksumStyle.PSEUDO_HEADER_OF_GROUP);
    InstanceWireState next = wire(Conf.of(150).peer("10.77.0.2").build(), OURS);
    next.resumeFrom(killed.resumeState());
    assertThat(next.checksum()).isEqualTo(ChecksumStyle.PSEUDO_HEADER_OF_GROUP);
    InstanceWireState multicast = wire(Conf.of(150).build(), OURS);
    multicast.resumeFrom(killed.resumeState());
    assertThat(multicast.checksum()).isEqualTo(ChecksumStyle.PSEUDO_HEADER);
  }
}
