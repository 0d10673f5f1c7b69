@import io.ringdaemon.web.page.SilenceForm
@import io.ringdaemon.web.health.Wording
@param SilenceForm page
@template.layout(frame = page.frame(), content = @`
<h1 tabindex="-1" autofocus>${page.frame().heading()}</h1>
<p>A silenced problem is only a notice, on all hosts. It sends no message, and fires no alert. It is reported again when the silence ends, or if it becomes critical.</p>
@if(!page.frame().visitor().mayChange())@template.signIn(frame = page.frame(), purpose = "silence a problem")
@else
<form method="post" action="/silences" class="filter">
<input type="hidden" name="from" value="page">
<input type="hidden" name="code" value="${page.code().word()}">
<label for="subject">Of</label>
<select id="subject" name="subject">@for(var subject : page.subjects())<option value="${subject}">${Wording.shown(subject)}</option>@endfor<option value="">All, also later ones</option></select>
<label for="for">For</label>
<select id="for" name="for"><option value="1h">1 hour</option><option value="8h">8 hours</option><option value="24h">1 day</option><option value="168h">7 days</option><option value="720h">30 days</option></select>
<label for="reason">Reason</label>
<input id="reason" name="reason" maxlength="200" autocomplete="off">
<button>Silence</button>
<a class="button" href="/health">Cancel</a>
</form>
@endif
`)
