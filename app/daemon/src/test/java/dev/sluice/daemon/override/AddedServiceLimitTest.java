package dev.sluice.daemon.override;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.input.ChangeRequestParser;
import dev.sluice.api.input.RequestFields;
import dev.sluice.config.EmptyConfiguration;
import dev.sluice.director.override.RuntimeOverrides;
import dev.sluice.director.plan.ServicePlan;
import dev.sluice.director.port.DirectorInput.ChangeRequested;
import dev.sluice.linux.HeapLimit;
import dev.sluice.linux.testing.CappedJvm;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** {@code add service} cannot fill the heap, with servers or with text. */
class AddedServiceLimitTest {
  private static boolean fits(int servers, int comments, long heapBytes) {
    String block =
        IntStream.rangeClosed(1, servers)
                .mapToObj("real_server 198.51.100.%d 80 { }\\n"::formatted)
                .collect(
                    Collectors.joining(
                        "",
                        "virtual_server 192.0.2.10 80 {\\nlb_algo rr\\nlb_kind DR\\nprotocol TCP\\n",
                        "}"))
            + "\\n# a comment".repeat(comments);
    return fits(Stream.of(block), new HeapLimit(heapBytes));
  }

  private static boolean fits(Stream<String> blocks, HeapLimit heap) {
    var empty = ServicePlan.of(EmptyConfiguration.get(), true, true);
    return ChangeCommandHandler.fits(add(blocks).blocks(), empty, RuntimeOverrides.NONE, heap);
  }

  private static ChangeRequested add(Stream<String> blocks) {
    String json =
        blocks
            .map("{\"operation\":\"add\",\"block\":\"%s\"}"::formatted)
            .collect(Collectors.joining(",", "{\"changes\":[", "]}"));
    return ChangeRequested.parse(
        1, ChangeRequestParser.changes(RequestFields.parse(json)), () -> false);
  }

  @Test
  void aBlockIsRefusedIfItsServersOrItsTextDoNotFit() {
    assertThat(fits(2, 0, 200_000)).isTrue();
    assertThat(fits(200, 0, 200_000)).isFalse();
    assertThat(fits(2, 2_000, 200_000)).isFalse();
    assertThat(fits(200, 2_000, 256 << 20)).isTrue();
  }

  @Test
  void theBlocksAfterAMistakeAreNotRead() {
    ChangeRequested command = add(Stream.of("virtual_sever 192.0.2.10 80 {}", "virtual_server {}"));
    assertThat(command.blocks().values())
        .hasSize(2)
        .allSatisfy(block -> assertThat(block.toString()).contains("virtual_sever"));
  }

  @Test
  @Tag("rest")
  void theLargestRequestIsRefusedWithinASmallHeap() throws Exception {
    assertThat(CappedJvm.run(256, LargestRequest.class)).contains("fits: false");
  }

  /** Adds as many checked servers as the control socket's 8 MB can hold. */
  static final class LargestRequest {
    private LargestRequest() {}

    public static void main(String[] arguments) {
      String servers =
          IntStream.rangeClosed(1, 650)
              .mapToObj("real_server 198.18.0.1 %d {\\nTCP_CHECK {\\n}\\n}\\n"::formatted)
              .collect(Collectors.joining());
      Stream<String> blocks =
          IntStream.rangeClosed(1, 250)
              .mapToObj("virtual_server 192.0.2.10 %d {\\nlb_kind NAT\\nprotocol TCP\\n"::formatted)
              .map(head -> head + servers + "}");
      System.out.println("fits: " + fits(blocks, HeapLimit.OF_PROCESS));
    }
  }
}
