package dev.sluice.check.tls;

import static org.assertj.core.api.Assertions.assertThat;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Names of hosts and of certificates; the verdicts are those of {@code openssl x509 -checkhost}.
 */
class CertificateHostMatcherTest {
  @ParameterizedTest
  @CsvSource({
    "my_app.internal,MY_app.internal,true",
    "my_app.internal,other_app.internal,false",
    "*.example.com,a.example.com,true",
    "*.example.com,xn--bcher-kva.example.com,true",
    "*.example.com,my_app.example.com,false",
    "*.example.com,example.com,false",
    "*.example.com,a.b.example.com,false",
    "*.my_zone.internal,a.my_zone.internal,false",
    "*.com,a.com,false",
    "f*.example.com,foo.example.com,true",
    "f*.example.com,f.example.com,true",
    "*r.example.com,bar.example.com,true",
    "b*z.example.com,baz.example.com,false",
    "a.*.example.com,a.b.example.com,false",
    "*.a-b.c.d,z.a-b.c.d,true",
    "*.-b.c.d,z.-b.c.d,false"
  })
  void coversAsOpensslDoes(String name, String host, boolean covered) {
    assertThat(CertificateHostMatcher.covers(name, host)).isEqualTo(covered);
  }

  @ParameterizedTest
  @CsvSource({
    "my_app.internal,my_app.internal",
    "www.example.com:8443,www.example.com",
    "www.example.com.,www.example.com",
    "bücher.example,xn--bcher-kva.example",
    "-odd-.example,-odd-.example",
    "localhost,localhost",
    "192.0.2.1,",
    "192.0.2.1:443,",
    "2001:db8::1,",
    "[2001:db8::1]:443,",
    "'',",
    ","
  })
  void aHostsNameInTls(@Nullable String host, @Nullable String name) {
    SniName of = SniName.ofHost(host);
    assertThat(of == null ? null : of.name()).isEqualTo(name);
  }
}
