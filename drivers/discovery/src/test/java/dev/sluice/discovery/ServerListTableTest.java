package dev.sluice.discovery;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;

/** Cells of a spreadsheet that begin as comments do. */
class ServerListTableTest {
  @Test
  void aNoteThatBeginsLikeACommentDropsNoServerSilently() {
    String text = "notes,ip\n#1 primary,192.0.2.31\nok,192.0.2.33\n";
    assertThatThrownBy(() -> ServerListFileReader.parse(text, true))
        .hasMessageContainingAll("line 2", "begins like a comment");
  }

  @Test
  void aColumnMayHaveTheTitleOfAComment() throws ServerSourceException {
    String text = "#,ip,port\n1,192.0.2.30,8080\n# retired\n2,192.0.2.31,8080\n";
    assertThat(ServerListFileReader.parse(text, true).servers()).hasSize(2);
  }
}
