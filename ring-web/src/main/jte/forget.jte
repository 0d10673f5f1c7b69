@import io.ringdaemon.web.page.ForgetPage
@param ForgetPage page
@template.layout(frame = page.frame(), content = @`
<h1 tabindex="-1" autofocus><bdi>${page.heading()}</bdi></h1>
<section class="verdict warning">
<p class="what"><span class="sign" aria-hidden="true">▲</span> <bdi>${page.what()}</bdi></p>
@for(var effect : page.effects())
<p><bdi>@template.linked(text = effect)</bdi></p>
@endfor
</section>
@if(!page.wrong().isEmpty())<p class="wrong" role="alert"><span class="sign" aria-hidden="true">✖</span> <bdi>${page.wrong()}</bdi></p>@endif
@template.confirm(frame = page.frame(), action = page.action(), purpose = "do that", content = @`
<input type="hidden" name="from" value="page">
@if(page.typed().isEmpty())<input type="hidden" name="expect" value="down">@endif
@for(var id : page.ids())
<input type="hidden" name="forget" value="${id}">
@endfor
@if(!page.others().isEmpty())
<p class="wide"><label><input type="checkbox" name="everywhere" value="true"> Also forget ${page.ids().size() == 1 ? "it" : "them"} in: <bdi>${page.others()}</bdi></label></p>
@endif
@if(!page.typed().isEmpty())
<label for="typed">Type <code><bdi>${page.typed()}</bdi></code> to confirm</label>
<input id="typed" name="typed" autocomplete="off" spellcheck="false" required>
@endif
<button class="danger"><bdi>${page.heading().replace("?", "")}</bdi></button>
`)
@if(page.ids().size() > 1)
<table class="short">
<thead><tr><th scope="col">Instance</th><th scope="col">Status</th><th scope="col">Last contact</th><th scope="col">Share of keys</th></tr></thead>
<tbody>
@for(var row : page.rows())
<tr class="${row.style()}"><th scope="row"><b class="id"><bdi>${row.name()}</bdi></b></th><td class="status"><span class="health ${row.style()}">${row.status()}</span></td><td class="wide-only">${row.lastContact()}</td><td class="wide-only">${row.share()}</td></tr>
@endfor
</tbody>
</table>
@if(page.more() > 0)<p>and ${page.more()} more</p>@endif
@endif
`)
