package dev.sluice.discovery;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.ConfigLoader;
import dev.sluice.config.LoadResult;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Lists of servers as people and tools write them. */
class ServerListFileReaderTest {
  @TempDir Path folder;

  private static List<String> lines(ServerListing listing) {
    return listing.servers().stream().map(DiscoveredServer::line).toList();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "192.0.2.21 8080 weight 2\n2001:db8::22 80\n",
        "192.0.2.21:8080 weight=2\n[2001:db8::22]:80\n",
        "192.0.2.21,8080,WEIGHT = 2\r\n2001:DB8::22;80;\r\n",
        "\ufeff192.0.2.21\u00a08080\tWeight 2 # one\r\ufeff[2001:db8::22] 80\r",
        "192.0.2.21:8080 weight 2, [2001:db8::22]:80\n",
        "! web\nAddress;Port;Weight\n\"192.0.2.21\";8080;2\n;;\n\"2001:db8::22\";80;\n",
        "sep=;\r\nWeight;Site;Port;IP Address\r\n2,0;\"a;\nb\";8080.0;192.0.2.21\r\n;#N/A;80;2001:db8::22\r\n",
        "Web servers, 09:15:07\n\nhost\tip\tweight\nweb1\t192.0.2.21:8080\t2\n# old\nweb2\t[2001:db8::22]:80\n",
        "sep=,\n192.0.2.21,8080.0,weight 2\n2001:db8::22,80.0\n",
        "address,port,weight\n192.0.2.21:8080 weight 2 # one, two\n\"2001:db8::22,80\"\n",
        "server port weight\n192.0.2.21 8080 2\n2001:db8::22 80\n",
        "192.0.2.21/32 8080 weight 2\n2001:db8::22/128 80"
      })
  void allTheseSayTheSame(String text) throws ServerSourceException {
    assertThat(lines(ServerListFileReader.parse(text, true)))
        .containsExactly("192.0.2.21 8080 weight 2", "2001:db8::22 80");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "192.0.2 80|is not an IP address",
        "192.0.2.256|is not an IP address",
        "192.0.2.0/24|is not an IP address",
        "web.example.com:80|real_server dns",
        "192.0.2.22:70000|is not a port",
        "192.0.2.22:|is not a port",
        "[2001:db8::22]:http|is not a port",
        "192.0.2.22,80,443|second port or a weight",
        "192.0.2.22 weight -1|a weight is a whole number",
        "192.0.2.22 weight 1,5|is unexpected",
        "192.0.2.22,#N/A|is unexpected",
        "192.0.2.22 backup|is unexpected"
      })
  void aRefusedLineIsQuotedWithItsCause(String line, String cause) {
    assertThatThrownBy(() -> ServerListFileReader.parse("192.0.2.21\n" + line + "\n", false))
        .hasMessageContainingAll("line 2, '" + line + "'", cause);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "ip,address|192.0.2.21,192.0.2.22|the columns 'ip' and 'address' mean the same",
        "weight;ip|1.000;192.0.2.21|decimals or a thousands separator",
        "weight;ip|1,5;192.0.2.21|is not a weight",
        "port,ip|80,192.0.2.21:81|two ports",
        "port,ip|80,|its address is empty",
        "port,host|80,web.example.com|real_server dns",
        "weight,ip|1,192.0.2.21,80|is in a column without a title",
        "ip,note|192.0.2.21,\"open|never closed"
      })
  void anAmbiguousTableIsRefusedWithItsCause(String header, String row, String cause) {
    assertThatThrownBy(() -> ServerListFileReader.parse(header + "\n" + row + "\n", true))
        .hasMessageContaining(cause);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "address,port,weight # web\n192.0.2.21,8080,2\n192.0.2.22,80\n",
        "address,port weight\n192.0.2.21,8080 2\n192.0.2.22,80\n",
        "address\tport\tweight\n192.0.2.21\t8080\t2\n192.0.2.22\t\t80\n",
        "address,port,weight\n192.0.2.21:8080 weight 2\n192.0.2.22,80\n",
        "address,port\n192.0.2.21:8080 weight 2 192.0.2.22:80\n"
      })
  void plainLinesBelowAHeaderKeepTheirMeaning(String text) throws ServerSourceException {
    assertThat(lines(ServerListFileReader.parse(text, true)))
        .containsExactly("192.0.2.21 8080 weight 2", "192.0.2.22 80");
  }

  @ParameterizedTest
  @ValueSource(strings = {"192.0.2.21;;3\n192.0.2.22 80\n", "192.0.2.21;;1,5\n"})
  void aWeightAfterAnEmptyCellNeverBecomesThePort(String rows) {
    assertThatThrownBy(() -> ServerListFileReader.parse("address;port;weight\n" + rows, true))
        .isInstanceOf(ServerSourceException.class);
  }

  @Test
  void anEmptyCellShiftsNoOther() throws ServerSourceException {
    assertThat(
            lines(
                ServerListFileReader.parse("address,port,weight,name\n192.0.2.21,,3,web1\n", true)))
        .containsExactly("192.0.2.21 weight 3 name web1");
  }

  @Test
  void neitherSecretsNorControlCharactersAreQuoted() {
    assertThatThrownBy(() -> ServerListFileReader.parse("password=swordfish\n", false))
        .hasMessageNotContainingAny("password", "swordfish");
    assertThatThrownBy(() -> ServerListFileReader.parse("\u001b[2J\n", true))
        .hasMessageContaining("'?[2J'");
  }

  @ParameterizedTest
  @ValueSource(strings = {"UTF-8", "ISO-8859-1", "UTF-16", "x-UTF-16LE-BOM"})
  void linksAreFollowedAndEncodingsRecognized(String encoding) throws Exception {
    Path data = Files.createDirectory(folder.resolve("..v1"));
    Files.write(
        data.resolve("list"),
        "# K\u00f6ln\n192.0.2.21\u00a080\n".getBytes(Charset.forName(encoding)));
    Files.createSymbolicLink(folder.resolve("..data"), Path.of("..v1"));
    Path link = Files.createSymbolicLink(folder.resolve("list"), Path.of("..data/list"));
    assertThat(lines(ServerListFileReader.read(link))).containsExactly("192.0.2.21 80");
  }

  @ParameterizedTest
  @CsvSource({
    "'web01\n', is not an IP address",
    "'127.0.0.1\n', loopback",
    "'192.0.2.21\n192.0.2.10\n', the service itself",
    "192.0.2.21, no line break",
    "'rack,ip\n7,192.0.2.21\n', these columns are ignored: 'rack'",
    "'192.0.2.21 5\n', listed with port 5",
    "'192.0.2.21 weight 1\n192.0.2.21 weight 2\n', listed twice"
  })
  void checkReadsTheFile(String text, String warning) throws IOException {
    Path file = Files.writeString(folder.resolve("list"), text);
    Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-r--r--"));
    String config =
        "virtual_server 192.0.2.10 80 {\nlb_algo rr\nlb_kind DR\nprotocol TCP\nreal_server file %s {\n}\n}\n"
            .formatted(file);
    LoadResult loaded = ConfigLoader.parse("x", config, ConfigEnvironment.ofThisHost(null));
    LoadResult checked = ServerListFileValidator.addTo(loaded);
    assertThat(checked.diagnostics().getLast().message()).contains(file.toString(), warning);
    assertThat(checked.verdict()).isEqualTo(loaded.verdict());
  }
}
