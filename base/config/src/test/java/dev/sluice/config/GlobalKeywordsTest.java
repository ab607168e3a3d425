package dev.sluice.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

/** {@code umask}, and the keywords without effect. */
class GlobalKeywordsTest {
  private static LoadResult load(String lines) {
    return ConfigLoader.parse("x", "global_defs {\n" + lines + "\n}\n", new FakeEnvironment());
  }

  @Test
  void aMaskIsANumberAsInCOrSymbols() {
    assertThat(List.of("027", "0x17", "23", "IWGRP|IRWXO", "IWGRP | IROTH |IWOTH| IXOTH"))
        .map(mask -> load("umask " + mask).configuration().global().processes().umask())
        .containsOnly("027");
    assertThat(load("umask 23").diagnostics())
        .map(Diagnostic::code)
        .containsExactly("decimal-mask");
    assertThat(load("router_id a").configuration().global().processes().umask()).isNull();
  }

  @Test
  void anotherNamespaceForIpvsIsAWarning() {
    assertThat(warnings("net_namespace_ipvs blue\n")).containsExactly("ipvs-namespace");
    assertThat(warnings("net_namespace red\nnet_namespace_ipvs\n"))
        .containsExactly("ipvs-namespace");
    assertThat(warnings("net_namespace red\nnet_namespace_ipvs red\n")).isEmpty();
  }

  private static List<String> warnings(String file) {
    return ConfigLoader.parse("x", file, new FakeEnvironment()).diagnostics().stream()
        .filter(d -> d.severity() == Diagnostic.Severity.WARNING)
        .map(Diagnostic::code)
        .toList();
  }

  @Test
  void eachKeywordWithoutEffectIsNamedOnceAndIsNoFault() {
    LoadResult loaded = load("checker_priority 1\nchecker_priority 2\nprocess_names\nlvs_flush");
    assertThat(loaded.diagnostics())
        .allMatch(d -> d.severity() == Diagnostic.Severity.INFO && d.code().equals("no-effect"))
        .map(Diagnostic::message)
        .containsExactly(
            "'checker_priority' is accepted, but has no effect",
            "'process_names' is accepted, but has no effect");
    assertThat(loaded.verdict().exitStatus()).isZero();
  }
}
