package dev.sluice.lvs.golden;

import java.nio.file.Path;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;

/** Names the recordings that no test replays: each is skipped with its reason. */
@Tag("golden")
class UnreplayedTest {
  @TestFactory
  Stream<DynamicTest> recordings() {
    return IpvsVectors.files().stream()
        .flatMap(file ->
            reason(file).stream()
                .map(reason ->
                    DynamicTest.dynamicTest(
                        String.valueOf(file.getFileName()), () -> Assumptions.abort(reason))));
  }

  private static Optional<String> reason(Path file) {
    String name = String.valueOf(file.getFileName());
    boolean read =
        name.matches(
                "(ipvsadm-requests|conn-reuse|drop-packet|estimator|sysctl-.*|(tcp|sctp)-states)\\.tsv")
            || name.endsWith(".md")
            || name.equals("netlink.jsonl")
            || name.startsWith("forward")
            || name.startsWith("sync-")
            || IpvsVectors.isVectors(file);
    return read ? Optional.empty() : Optional.of("no test reads " + name);
  }
}
