package dev.sluice.linux.netlink;

import static java.lang.foreign.ValueLayout.JAVA_INT;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.linux.Sys;
import dev.sluice.linux.ThreadBuffers;
import dev.sluice.linux.TwoNamespaces;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Tag("netns")
@Timeout(120)
class XfrmPolicyReaderTest {
  /** Without CAP_NET_ADMIN, both sockets open, and then the subscription is refused. */
  @Test
  void aRefusedReaderLeavesNoSocketOpen() throws Exception {
    try (TwoNamespaces pair = TwoNamespaces.make()) {
      Void _ =
          pair.inLeft(() -> {
            dropCapabilitiesOfThread();
            String before = socketsOfNamespace();
            assertThat(XfrmPolicyReader.open()).isNull();
            assertThat(socketsOfNamespace()).isEqualTo(before);
            return null;
          });
    }
  }

  /** Returns the number of open netlink sockets, as the kernel prints it. */
  private static String socketsOfNamespace() throws IOException {
    return Files.readAllLines(Path.of("/proc/thread-self/net/protocols")).stream()
        .filter(line -> line.startsWith("NETLINK"))
        .map(line -> line.split(" +", -1)[2])
        .findFirst()
        .orElseThrow();
  }

  /** Capabilities belong to a thread (capset(2)), so the other tests keep theirs. */
  private static void dropCapabilitiesOfThread() {
    try (Arena arena = Arena.ofConfined()) {
      long header = Sys.address(arena.allocateFrom(JAVA_INT, 0x20080522, 0));
      long none = Sys.address(arena.allocate(JAVA_INT, 6));
      assertThat(Sys.bind("capset").call(ThreadBuffers.current().errno, header, none)).isZero();
    }
  }
}
