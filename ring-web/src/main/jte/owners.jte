@import io.ringdaemon.web.page.RingPage
@param RingPage page
<section class="key">
<form method="get" action="${page.action()}" role="search" aria-label="Keys">
<label for="key">Find who owns a key</label>
<input id="key" name="key" value="${page.key().key()}" placeholder="e.g. user-42" maxlength="2000" autocomplete="off" spellcheck="false">
<button>Find</button>
<details id="options" open="${!page.key().operation().equals("live")}">
<summary>Options</summary>
<label for="operation">Show</label>
<select id="operation" name="operation">
<option value="live" selected="${page.key().operation().equals("live")}">the instance that handles it now</option>
<option value="write" selected="${page.key().operation().equals("write")}">replicas to write</option>
<option value="read" selected="${page.key().operation().equals("read")}">replicas to read</option>
<option value="write-no-extend" selected="${page.key().operation().equals("write-no-extend")}">replicas to write, no replacements</option>
<option value="reporting" selected="${page.key().operation().equals("reporting")}">owners in any state</option>
</select>
</details>
@for(var setting : page.key().hidden().entrySet())
<input type="hidden" name="${setting.getKey()}" value="${setting.getValue()}">
@endfor
</form>
@if(page.key().asked())
<div class="answer" role="status" data-key="answer">
<p>@if(page.key().failed())<span class="sign alarm" aria-hidden="true">✖</span> @endif<bdi>${page.key().answer()}</bdi></p>
@if(!page.key().owners().isEmpty())
<ol class="owners">
@for(var owner : page.key().owners())
<li>@if(!owner.letter().isEmpty())<span class="mark ${owner.colour()}" aria-hidden="true">${owner.letter()}</span> @endif<a class="id" href="${owner.href()}">${owner.name()}</a> <span class="health ${owner.style()}">${owner.status()}</span>@if(!owner.zone().isEmpty())<span class="sub">zone <bdi>${owner.zone()}</bdi></span>@endif</li>
@endfor
</ol>
@endif
<p class="sub">Hash ${page.key().hash()}. <a href="${page.key().api()}">View as JSON</a></p>
</div>
@endif
</section>
