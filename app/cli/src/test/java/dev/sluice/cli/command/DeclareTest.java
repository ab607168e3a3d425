package dev.sluice.cli.command;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;
import picocli.CommandLine.MissingParameterException;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParseResult;

class DeclareTest {
  private static ParseResult parse(String... words) {
    CommandSpec spec = CommandSpec.create();
    Declare.flag(spec, "-w", "--write", "a flag");
    Declare.value(spec, "--to", "NODE", "a value");
    Declare.values(spec, "--skip", "NAME", "a repeated value");
    Declare.argument(spec, "KIND", "1", "a required argument");
    Declare.argument(spec, "FILE", "0..*", "the remaining words");
    return new CommandLine(spec).parseArgs(words);
  }

  @Test
  void eachWordGoesToItsDeclaration() {
    ParseResult line = parse("-w", "kind", "--to", "b", "--skip", "c", "--skip", "d", "e", "f");
    assertThat(line.hasMatchedOption("--write")).isTrue();
    assertThat(line.matchedOptionValue("--to", "")).isEqualTo("b");
    assertThat(line.matchedOptionValue("--skip", List.<String>of())).containsExactly("c", "d");
    assertThat(line.matchedPositionalValue(0, "")).isEqualTo("kind");
    assertThat(line.matchedPositionalValue(1, List.<String>of())).containsExactly("e", "f");
  }

  @Test
  void theArityDecidesWhetherAnArgumentIsRequired() {
    assertThat(parse("kind").hasMatchedPositional(1)).isFalse();
    assertThatThrownBy(() -> parse("-w"))
        .isInstanceOf(MissingParameterException.class)
        .hasMessageContaining("KIND");
  }
}
