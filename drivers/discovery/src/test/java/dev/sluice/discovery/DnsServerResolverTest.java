package dev.sluice.discovery;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.config.model.service.ServerSource.Kind;
import dev.sluice.config.model.service.ServerSource.Origin;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.xbill.DNS.DClass;
import org.xbill.DNS.Flags;
import org.xbill.DNS.Message;
import org.xbill.DNS.Name;
import org.xbill.DNS.Rcode;
import org.xbill.DNS.Record;
import org.xbill.DNS.Section;
import org.xbill.DNS.Type;

/** SRV records from a name server on the loopback. It knows the address of a.test alone. */
class DnsServerResolverTest {
  private ServerSocket nameserver;
  private volatile List<String> services = List.of();

  @BeforeEach
  void start() throws IOException {
    nameserver = new ServerSocket(0, 8, InetAddress.getLoopbackAddress());
    Thread.ofPlatform()
        .daemon()
        .start(() -> {
          while (!nameserver.isClosed()) {
            try (Socket client = nameserver.accept()) {
              answer(client);
            } catch (IOException _) {
              // The test is over.
            }
          }
        });
  }

  @AfterEach
  void stop() throws IOException {
    nameserver.close();
  }

  private void answer(Socket client) throws IOException {
    var in = new DataInputStream(client.getInputStream());
    var message = new Message(in.readNBytes(in.readUnsignedShort()));
    Name name = message.getQuestion().getName();
    message.getHeader().setFlag(Flags.QR);
    if (message.getQuestion().getType() == Type.SRV) {
      for (String service : services) {
        message.addRecord(record(name, Type.SRV, service), Section.ANSWER);
      }
      message.addRecord(
          record(Name.fromString("a.test."), Type.A, "192.0.2.21"), Section.ADDITIONAL);
    } else if (name.toString().equals("s.test.")) {
      message.addRecord(record(name, Type.CNAME, "broken.test."), Section.ANSWER);
    } else if (name.toString().equals("broken.test.")) {
      message.getHeader().setRcode(Rcode.SERVFAIL);
    }
    byte[] wire = message.toWire();
    var out = new DataOutputStream(client.getOutputStream());
    out.writeShort(wire.length);
    out.write(wire);
  }

  private static Record record(Name name, int type, String data) throws IOException {
    return Record.fromString(name, type, DClass.IN, 5, data, Name.root);
  }

  private DnsServerResolver lookup(Kind kind) {
    return new DnsServerResolver(
        new Origin(
            kind,
            "s.test",
            false,
            nameserver.getInetAddress(),
            nameserver.getLocalPort(),
            Duration.ZERO));
  }

  private List<DiscoveredServer> lookUp(List<DiscoveredServer> last, List<String> records)
      throws ServerSourceException {
    services = records;
    return lookup(Kind.SRV)
        .resolveSrv(last)
        .accept(false, new ServerAddressFilter(Set.of(), Set.of()), last)
        .servers();
  }

  @Test
  void weightZeroIsTheSmallestShareUnlessAllHaveIt() throws ServerSourceException {
    assertThat(lookUp(List.of(), List.of("10 0 1 a.test.", "10 7 2 a.test.", "20 0 3 a.test.")))
        .map(DiscoveredServer::line)
        .containsExactly(
            "192.0.2.21 1 weight 1", "192.0.2.21 2 weight 7", "192.0.2.21 3 priority 10");
  }

  @Test
  void aPriorityWithoutAnAddressIsPassedOver() throws ServerSourceException {
    assertThat(lookUp(List.of(), List.of("1 0 1 .", "2 0 2 six.test.", "3 0 3 a.test.")))
        .map(DiscoveredServer::line)
        .containsExactly("192.0.2.21 3");
  }

  @Test
  void anUnresolvableFallbackStaysAndBlocksNothing() throws ServerSourceException {
    List<DiscoveredServer> last = lookUp(List.of(), List.of("10 0 1 a.test.", "20 0 2 a.test."));
    assertThat(lookUp(last, List.of("10 0 9 a.test.", "20 0 2 broken.test.")))
        .map(DiscoveredServer::line)
        .containsExactly("192.0.2.21 9", "192.0.2.21 2 priority 10");
    assertThatThrownBy(() -> lookUp(last, List.of("10 0 9 broken.test.", "20 0 2 a.test.")))
        .hasMessageContaining("SERVFAIL");
  }

  @Test
  void withoutALastListTheTargetsThatResolveServe() throws ServerSourceException {
    List<String> records = List.of("10 0 1 broken.test.", "10 0 2 a.test.");
    List<DiscoveredServer> first = lookUp(List.of(), records);
    assertThat(first).map(DiscoveredServer::line).containsExactly("192.0.2.21 2");
    assertThatThrownBy(() -> lookUp(first, records)).hasMessageContaining("SERVFAIL");
    assertThat(lookUp(List.of(), List.of("10 0 1 broken.test.", "20 0 2 a.test.")))
        .isEqualTo(first);
    assertThatThrownBy(() -> lookUp(List.of(), List.of("10 0 1 broken.test.")))
        .hasMessageContaining("SERVFAIL");
  }

  /** So Consul answers for an external service while it has no recursor. */
  @Test
  void anAliasWithoutAnAddressIsNamed() {
    assertThatThrownBy(() -> lookup(Kind.DNS).resolveAddresses())
        .hasMessageContaining("alias of broken.test");
  }

  private static List<String> ports(int from, int count) {
    return IntStream.range(from, from + count).mapToObj(p -> "1 1 " + p + " a.test.").toList();
  }

  /** Consul sends another choice of the records each time. */
  @ParameterizedTest
  @CsvSource({"1024", "2518"})
  void aFullAnswerRemovesNoServer(int records) throws ServerSourceException {
    List<DiscoveredServer> last = lookUp(List.of(), ports(1, records));
    assertThat(last.size()).isEqualTo(records);
    assertThatThrownBy(() -> lookUp(last, ports(70, records))).hasMessageContaining("cut off");
    assertThat(lookUp(last, ports(70, 1000)).size()).as("a whole one").isEqualTo(1000);
  }
}
