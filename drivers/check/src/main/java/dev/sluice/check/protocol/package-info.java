/**
 * The conversations of checks in the protocols of mail servers, databases, LDAP, SSH and HTTP/2.
 */
@NullMarked
package dev.sluice.check.protocol;

import org.jspecify.annotations.NullMarked;
