@import io.ringdaemon.web.page.Table
@param Table.Action action
<input type="hidden" name="from" value="page">
@for(var field : action.fields().entrySet())<input type="hidden" name="${field.getKey()}" value="${field.getValue()}">@endfor
