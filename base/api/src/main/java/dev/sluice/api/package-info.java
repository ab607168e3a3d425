/**
 * The JSON encoding and the types that all requests and answers share. The subpackages hold the
 * records by subject; their fields are the JSON. Fields are added, never renamed.
 */
@NullMarked
package dev.sluice.api;

import org.jspecify.annotations.NullMarked;
