package dev.sluice.daemon.override;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.input.ChangeRequestParser;
import dev.sluice.api.input.RequestFields;
import dev.sluice.config.EmptyConfiguration;
import dev.sluice.director.override.RuntimeOverrides;
import dev.sluice.director.plan.ServicePlan;
import dev.sluice.director.port.DirectorInput;
import dev.sluice.linux.HeapLimit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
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
    String json = "{\"changes\":[{\"operation\":\"add\",\"block\":\"" + block + "\"}]}";
    var command =
        DirectorInput.ChangeRequested.parse(
            1, ChangeRequestParser.changes(RequestFields.parse(json)), () -> false);
    var empty = ServicePlan.of(EmptyConfiguration.get(), true, true);
    return ChangeCommandHandler.fits(
        command.blocks(), empty, RuntimeOverrides.NONE, new HeapLimit(heapBytes));
  }

  @Test
  void aBlockIsRefusedIfItsServersOrItsTextDoNotFit() {
    assertThat(fits(2, 0, 200_000)).isTrue();
    assertThat(fits(200, 0, 200_000)).isFalse();
    assertThat(fits(2, 2_000, 200_000)).isFalse();
    assertThat(fits(200, 2_000, 256 << 20)).isTrue();
  }
}
