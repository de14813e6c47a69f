package daybook;

import io.debezium.spi.converter.CustomConverter;
import io.debezium.spi.converter.RelationalColumn;
import java.math.BigDecimal;
import java.util.Map;
import java.util.Properties;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.apache.kafka.connect.data.SchemaBuilder;

/**
 * Makes Debezium send columns in PostgreSQL's text form. The setting "columns" is a regular expression for
 * schema.table.column.
 *
 * <p>Debezium's own forms lose the dimensions and bounds of arrays, and the offset of a timetz.
 */
public final class AsText implements CustomConverter<SchemaBuilder, RelationalColumn> {
  private Pattern columns;

  @Override
  public void configure(Properties settings) {
    columns = Pattern.compile(settings.getProperty("columns", ""));
  }

  @Override
  public void converterFor(RelationalColumn column, ConverterRegistration<SchemaBuilder> registration) {
    if (columns.matcher(column.dataCollection() + "." + column.name()).matches()) {
      registration.register(SchemaBuilder.string().optional(), AsText::text);
    }
  }

  private static String text(Object value) {
    if (value == null) {
      return null;
    }
    if (value.getClass() == Object.class) {
      return "__debezium_unavailable_value"; // a large value that the update did not change
    }
    if (value instanceof Map<?, ?> hstore) {
      return hstore.entrySet().stream()
          .map(entry -> quoted(entry.getKey()) + "=>" + quoted(entry.getValue()))
          .collect(Collectors.joining(", "));
    }
    return value instanceof BigDecimal money ? money.toPlainString() : value.toString();
  }

  private static String quoted(Object text) {
    return text == null ? "NULL" : '"' + text.toString().replace("\\", "\\\\").replace("\"", "\\\"") + '"';
  }
}
