/**
 * The bearer tokens with which clients authenticate to the HTTP API. {@code TokenStore} keeps them
 * in the state directory, and is shared by the command {@code sluice token} and the HTTP server.
 * The package also has the JSON records for a browser's sign-in.
 */
@NullMarked
package dev.sluice.api.token;

import org.jspecify.annotations.NullMarked;
