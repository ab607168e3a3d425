package dev.sluice.config.pem;

import dev.sluice.linux.LosslessUtf8;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.security.PrivateKey;
import java.security.spec.InvalidKeySpecException;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import javax.crypto.Cipher;
import javax.crypto.EncryptedPrivateKeyInfo;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.IvParameterSpec;
import javax.crypto.spec.PBEKeySpec;
import javax.crypto.spec.SecretKeySpec;
import org.jspecify.annotations.Nullable;

/**
 * Parses a private key in the PEM formats that OpenSSL writes, with or without a password. These
 * are PKCS #8 and the older formats for RSA (PKCS #1) and elliptic curves (RFC 5915). The JDK reads
 * only PKCS #8, so the older formats are wrapped in it first.
 */
final class PrivateKeyParser {
  // DER fragments of a PKCS #8 header: version 0, and the algorithm identifiers of RSA and EC.
  private static final byte[] VERSION = HexFormat.of().parseHex("020100");
  private static final byte[] RSA = HexFormat.of().parseHex("300d06092a864886f70d0101010500");
  private static final byte[] EC = HexFormat.of().parseHex("06072a8648ce3d0201");

  /** The object identifier of the PBES2 encryption scheme (RFC 8018, A.4). */
  private static final String PBES2 = "1.2.840.113549.1.5.13";

  /** The object identifier of the PBKDF2 key derivation (RFC 8018, A.2). */
  private static final String PBKDF2 = "1.2.840.113549.1.5.12";

  private PrivateKeyParser() {}

  /**
   * Parses the first private key among a file's blocks.
   *
   * @throws PemException if there is no key, or it cannot be decrypted with this password
   */
  static PrivateKey read(String file, List<PemBlock> blocks, @Nullable String password)
      throws PemException {
    PemBlock block =
        blocks.stream()
            .filter(b -> b.label().endsWith("PRIVATE KEY"))
            .findFirst()
            .orElseThrow(() -> new PemException(file, "there is no private key in " + file));
    String cipher = block.headers().get("DEK-Info");
    boolean locked = cipher != null || block.label().startsWith("ENCRYPTED");
    if (locked && password == null) {
      throw new PemException(file, "the key in " + file + " needs a password");
    }
    try {
      byte[] der = cipher == null ? block.der() : decryptLegacy(block.der(), cipher, password);
      return switch (block.label()) {
        case "RSA PRIVATE KEY" -> parsePkcs8(wrapInPkcs8(RSA, der));
        case "EC PRIVATE KEY" -> {
          byte[] curve = DerElement.of(der).children().find(0xa0).bytes();
          yield parsePkcs8(wrapInPkcs8(DerElement.encode(DerElement.SEQUENCE, EC, curve), der));
        }
        case "ENCRYPTED PRIVATE KEY" -> parsePkcs8(decrypt(der, String.valueOf(password)));
        default -> parsePkcs8(der);
      };
    } catch (NoSuchAlgorithmException e) {
      throw new PemException(
          file,
          "the key in "
              + file
              + " is encrypted in a way that sluice does not know ('openssl pkcs8 -topk8 -in "
              + file
              + "' writes it so that sluice can read it)");
    } catch (GeneralSecurityException | IOException | RuntimeException e) {
      throw new PemException(
          file,
          locked
              ? "the password does not decrypt the key in " + file
              : "the key in " + file + " cannot be understood");
    }
  }

  private static PrivateKey parsePkcs8(byte[] pkcs8) throws GeneralSecurityException {
    for (String algorithm : List.of("RSA", "EC", "EdDSA", "RSASSA-PSS")) {
      try {
        return KeyFactory.getInstance(algorithm).generatePrivate(new PKCS8EncodedKeySpec(pkcs8));
      } catch (InvalidKeySpecException e) {
        // The key uses another algorithm, so try the next one.
      }
    }
    throw new InvalidKeySpecException("neither an RSA nor an EC key");
  }

  private static byte[] wrapInPkcs8(byte[] algorithm, byte[] key) {
    return DerElement.encode(
        DerElement.SEQUENCE, VERSION, algorithm, DerElement.encode(DerElement.OCTETS, key));
  }

  /**
   * Decrypts a key in one of the older formats. The cipher key is derived as by OpenSSL's {@code
   * EVP_BytesToKey}, with one round of MD5 and the first eight bytes of the initialization vector
   * as the salt.
   *
   * @param info the {@code DEK-Info} header, such as {@code AES-256-CBC,0123…}
   */
  private static byte[] decryptLegacy(byte[] data, String info, @Nullable String password)
      throws GeneralSecurityException {
    String name = info.substring(0, info.indexOf(','));
    byte[] vector = HexFormat.of().parseHex(info.substring(info.indexOf(',') + 1).strip());
    int length =
        switch (name) {
          case "AES-128-CBC" -> 16;
          case "AES-192-CBC", "DES-EDE3-CBC" -> 24;
          case "AES-256-CBC" -> 32;
          case "DES-CBC" -> 8;
          default -> throw new NoSuchAlgorithmException("unknown cipher " + name);
        };
    byte[] secret = LosslessUtf8.bytes(String.valueOf(password));
    byte[] key = new byte[0];
    byte[] last = new byte[0];
    while (key.length < length) {
      MessageDigest md5 = MessageDigest.getInstance("MD5");
      md5.update(last);
      md5.update(secret);
      md5.update(vector, 0, 8);
      last = md5.digest();
      key = concat(key, last);
    }
    return decrypt(name.substring(0, 3), Arrays.copyOf(key, length), vector, data);
  }

  private static byte[] concat(byte[] a, byte[] b) {
    byte[] both = Arrays.copyOf(a, a.length + b.length);
    System.arraycopy(b, 0, both, a.length, b.length);
    return both;
  }

  private static byte[] decrypt(String cipher, byte[] key, byte[] vector, byte[] data)
      throws GeneralSecurityException {
    String name = cipher.equals("AES") ? "AES" : key.length == 8 ? "DES" : "DESede";
    Cipher decipher = Cipher.getInstance(name + "/CBC/PKCS5Padding");
    decipher.init(Cipher.DECRYPT_MODE, new SecretKeySpec(key, name), new IvParameterSpec(vector));
    return decipher.doFinal(data);
  }

  /** Decrypts an encrypted PKCS #8 block. */
  private static byte[] decrypt(byte[] der, String password)
      throws GeneralSecurityException, IOException {
    DerElement info = DerElement.of(der).children();
    DerElement algorithm = info.next().children();
    if (algorithm.next().oid().equals(PBES2)) {
      return pbes2(algorithm.next().children(), info.next().bytes(), password);
    }
    var pkcs8 = new EncryptedPrivateKeyInfo(der);
    String name = pkcs8.getAlgName();
    var secret =
        SecretKeyFactory.getInstance(name).generateSecret(new PBEKeySpec(password.toCharArray()));
    Cipher cipher = Cipher.getInstance(name);
    cipher.init(Cipher.DECRYPT_MODE, secret, pkcs8.getAlgParameters());
    return cipher.doFinal(pkcs8.getEncryptedData());
  }

  /**
   * Decrypts with PBES2 (RFC 8018, 6.2). It is implemented here because the JDK supports PBES2 only
   * with AES, and many keys use Triple DES.
   */
  private static byte[] pbes2(DerElement parameters, byte[] data, String password)
      throws GeneralSecurityException {
    DerElement derivation = parameters.next().children();
    DerElement encryption = parameters.next().children();
    if (!derivation.next().oid().equals(PBKDF2)) {
      throw new NoSuchAlgorithmException("scrypt");
    }
    DerElement pbkdf2 = derivation.next().children();
    byte[] salt = pbkdf2.next().bytes();
    int rounds = pbkdf2.next().intValue();
    String digest = "SHA1";
    while (pbkdf2.hasNext()) {
      DerElement option = pbkdf2.next();
      if (option.tag() == DerElement.SEQUENCE) {
        digest =
            switch (option.children().next().oid()) {
              case "1.2.840.113549.2.7" -> "SHA1";
              case "1.2.840.113549.2.8" -> "SHA224";
              case "1.2.840.113549.2.9" -> "SHA256";
              case "1.2.840.113549.2.10" -> "SHA384";
              case "1.2.840.113549.2.11" -> "SHA512";
              default -> throw new NoSuchAlgorithmException("unknown digest");
            };
      }
    }
    String cipher = encryption.next().oid();
    int length =
        switch (cipher) {
          case "2.16.840.1.101.3.4.1.2" -> 16;
          case "2.16.840.1.101.3.4.1.22", "1.2.840.113549.3.7" -> 24;
          case "2.16.840.1.101.3.4.1.42" -> 32;
          default -> throw new NoSuchAlgorithmException("unknown cipher");
        };
    byte[] key =
        SecretKeyFactory.getInstance("PBKDF2WithHmac" + digest)
            .generateSecret(new PBEKeySpec(password.toCharArray(), salt, rounds, 8 * length))
            .getEncoded();
    return decrypt(cipher.startsWith("2.16") ? "AES" : "DES", key, encryption.next().bytes(), data);
  }
}
